package discover

import (
	"testing"

	"gyrum.ai/internal/drift"
)

func TestATakenFileJoinsTheRoleThatNeedsIt(t *testing.T) {
	m, err := Read(t.Context(), machine(t, map[string]string{
		"/etc/relay.cf":       "# see /etc/unrelated\nmyorigin = /etc/mailname\nother = /etc/unrelated.d\n",
		"/etc/mailname":       "example.org\n",
		"/etc/unrelated":      "a\n",
		lingerDir + "/deploy": "",
	}))
	if err != nil {
		t.Fatal(err)
	}
	known := Declared{Resources: []drift.Resource{
		{ID: "file:/etc/relay.cf", Type: "file", Role: "mail", Declared: []byte(`{"path":"/etc/relay.cf"}`)},
		{ID: "user:deploy", Type: "user", Role: "people", Declared: []byte(`{"name":"deploy"}`)},
	}}
	for path, want := range map[string]string{
		"/etc/mailname":       "mail file:/etc/mailname",
		"/etc/unrelated":      roleSystem + " file:/etc/unrelated",
		lingerDir + "/deploy": "people file:" + lingerDir + "/deploy command:enable-linger-deploy",
	} {
		roles, err := adoptSome(t, m, []string{"file:" + path}, "", known)
		if err != nil || len(roles) != 1 {
			t.Fatalf("%s: %d roles, %v", path, len(roles), err)
		}
		got := roles[0].Name
		for _, x := range roles[0].Resources {
			if x.Type != "directory" {
				got += " " + x.ID()
			}
		}
		if got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
