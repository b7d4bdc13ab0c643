package account

import (
	"slices"
	"strings"
	"testing"
)

const nsswitch = "#passwd: nis\n passwd :files [ NOTFOUND = continue ]ldap # sss\ngroup: files\n"

func TestSourcesIn(t *testing.T) {
	got := SourcesIn(nsswitch, "passwd")
	if !slices.Equal(got, []string{"files", "ldap"}) {
		t.Errorf("got %q", got)
	}
}

func FuzzSourcesIn(f *testing.F) {
	f.Add(nsswitch)
	f.Fuzz(func(t *testing.T, conf string) {
		for _, source := range SourcesIn(conf, "passwd") {
			if source == "" || strings.ContainsAny(source, "# \n") {
				t.Errorf("the source %q", source)
			}
		}
	})
}
