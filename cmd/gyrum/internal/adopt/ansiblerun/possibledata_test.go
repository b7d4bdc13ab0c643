package ansiblerun

import (
	"strings"
	"testing"
)

func TestASavedRoleWarnsOfPossibleData(t *testing.T) {
	for file, c := range map[string]struct {
		content string
		warns   bool
	}{
		"/srv/app/db":           {"new", true},
		"/var/lib/shop/shop.db": {"new", true},
		"/srv/app/named":        {"new", false},
		"/srv/app/same":         {"old", false},
		"/etc/app.conf":         {"new", false},
	} {
		r := &recording{
			Contents: map[string][]byte{file: []byte(c.content)},
			Script:   &scriptOutcome{earlier: map[string]string{file: "old"}},
		}

		var out strings.Builder
		warnOfPossibleData(&out, r, "echo db >/srv/app/named")
		if strings.Contains(out.String(), file) != c.warns {
			t.Errorf("%s: the warning is %q", file, out.String())
		}
	}
}
