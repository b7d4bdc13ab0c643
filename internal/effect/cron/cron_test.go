package cron

import (
	"strings"
	"testing"
	"time"

	"gyrum.ai/internal/format/passwd"
)

func TestRefusal(t *testing.T) {
	now := time.Unix(1000*24*60*60+1, 0)
	for line, want := range map[string]string{
		"a:!:900:0:99999:7:::": "", "a:x:900:0:100:7::1001:": "", "a:x:::1::::": "", "a": "",
		"a:x:900:::::1000:": "the account", "a:x:900:::::0:": "the account", "a:!:0::::::": "the password", "a:x:900:0:99:7:::": "the password",
	} {
		shadow, _ := passwd.FindShadow(line, "a")
		if got := Refusal(shadow, now); !strings.HasPrefix(got, want) || want == "" && got != "" {
			t.Errorf("%s: %q, want %q", line, got, want)
		}
	}
}

func TestPrograms(t *testing.T) {
	for command, want := range map[string]string{
		"a -b c": "a", "cd /x && A=1 nice b.sh 2>&1 | c; d;e": "cd b.sh c d e", `/bin/a 'x; b' "; c" \; d`: "", "./a $(b)": "b",
		"PATH=/usr/sbin a": "", ". /etc/profile; a": "",
	} {
		if got := strings.Join(Programs(command), " "); got != want {
			t.Errorf("%s: %q, want %q", command, got, want)
		}
	}
}

func FuzzParsers(f *testing.F) {
	f.Add("a:x:0:0:1::::\nb; 'c' | d")
	f.Fuzz(func(t *testing.T, text string) {
		Bashism(text)
		if p := FirstProgram(text); p != "" && p[0] != '/' {
			t.Errorf("%q is not absolute", p)
		}
		for _, name := range Programs(text) {
			if strings.Contains(name, "/") || name[0] == '.' {
				t.Errorf("%q is not a name in a directory", name)
			}
		}
	})
}
