package placeholder

import (
	"strings"
	"testing"
)

func TestFind(t *testing.T) {
	for text, want := range map[string]string{
		"${secret:a}": "a", "x=${secret:a-b | json}": "a-b", "$$${secret:a}": "a", "${secret: db.pass|base64}": "db.pass",
		"$${secret:a} ${secret:b}": "b", "$${secret:a}": "", "{secret:a}": "",
		"${secret:-none} ${secret:0:4} ${secret:i:1} ${secret:?unset} ${secret: -4}": "",
	} {
		if got := Find(text); got != want {
			t.Errorf("%s: %q, want %q", text, got, want)
		}
	}
}

// The size of the pieces does not matter, and a quoted text has no placeholder.
func FuzzFinder(f *testing.F) {
	for _, text := range []string{"a ${secret:db}", "$${secret:db}", "\x00${secret:db}", "${secret:db}\x00"} {
		f.Add(text+strings.Repeat(" ", 2*maxMeant), uint8(0))
		f.Add(strings.Repeat(" ", 2*maxMeant)+text, uint8(6))
	}
	f.Fuzz(func(t *testing.T, text string, size uint8) {
		if strings.Contains(text, strings.Repeat("$", 64)) {
			return
		}
		var finder Finder
		for rest := text; rest != ""; {
			n := min(len(rest), int(size)+1)
			_, _ = finder.Write([]byte(rest[:n]))
			rest = rest[n:]
		}
		if before, _, _ := strings.Cut(text, "\x00"); finder.Name != Find(before) {
			t.Errorf("%q, want %q", finder.Name, Find(before))
		}
		if name := Find(Quote(text)); name != "" {
			t.Errorf("the quoted text has %q", name)
		}
	})
}
