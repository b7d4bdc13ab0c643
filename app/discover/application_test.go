package discover

import (
	"testing"

	"gyrum.ai/internal/drift"
)

func scriptService(t *testing.T) Host {
	return machine(t, map[string]string{
		"/etc/systemd/system/app.service": "[Service]\nExecStart=/usr/bin/python3 /opt/notes/main.py\n",
		"/opt/notes/main.py":              "import helper\n", "/opt/notes/helper.py": "a = 1\n", "/opt/notes/notes.db": "rows",
	})
}

func TestAScriptBringsItsModules(t *testing.T) {
	got, _ := surveyed(t, scriptService(t))
	inOrder(t, got, "app: file [{path /opt/notes/helper.py}", "!notes.db")
}

func TestASingleFileJoinsTheRoleOfItsDirectory(t *testing.T) {
	m, err := Read(t.Context(), scriptService(t))
	if err != nil {
		t.Fatal(err)
	}
	roles, err := adoptSome(t, m, []string{"file:/opt/notes/notes.db"}, "", Declared{Paths: []string{"/opt/notes"}, Resources: []drift.Resource{{ID: "directory:/opt/notes", Role: "wiki"}}})
	if err != nil || len(roles) != 1 || roles[0].Name != "wiki" {
		t.Errorf("got %v: %v", roles, err)
	}
}
