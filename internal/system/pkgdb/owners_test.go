package pkgdb

import (
	"maps"
	"testing"
)

func printing(output string) Run { return func(...string) string { return output } }

func TestTheOwnerOfAFile(t *testing.T) {
	for output, want := range map[string]string{
		"": "", "a:amd64, b: /lib/x\n": "a", "diversion by c from: /lib/x\ndiversion by c to: /lib/y\nd: /lib/x\n": "d",
	} {
		if got := (Dpkg{}).Owner(printing(output), "/lib/x"); got != want {
			t.Errorf("%q: got %q", output, got)
		}
	}
}

func TestADroppedConffileIsNotShipped(t *testing.T) {
	got := Dpkg{}.Conffiles(printing("a\n\nb\n /etc/b 11\n /etc/old 22 obsolete\n"))
	if want := map[string]Conffile{"/etc/b": {"b", "11"}}; !maps.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}
