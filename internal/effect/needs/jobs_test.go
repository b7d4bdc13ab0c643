package needs

import (
	"slices"
	"strings"
	"testing"
)

func FuzzLogrotateAccounts(f *testing.F) {
	f.Add("/var/log/a {\n\tsu a b\n\tcreate 0640\n\tcreateolddir = 750 c\n\tprerotate\n\tsu\n}\n")
	f.Fuzz(func(t *testing.T, text string) {
		for _, name := range slices.Concat(logrotateAccounts(text)) {
			if name == "" || !strings.Contains(text, name) {
				t.Errorf("%q is no name in %q", name, text)
			}
		}
	})
}
