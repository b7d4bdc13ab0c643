package readers

import (
	"strings"
	"testing"
)

func TestPathsInACommandLine(t *testing.T) {
	for line, want := range map[string]string{
		`/usr/bin/app --config=/etc/a.toml`:                    "/usr/bin/app /etc/a.toml",
		`/bin/sh -c 'exec app --config "/etc/a.toml"'`:         "/bin/sh /etc/a.toml",
		`/bin/sh -c '. /etc/a.env; app </etc/b >/run/written'`: "/bin/sh /etc/a.env /etc/b",
	} {
		got := strings.Join(pathsInUnit([]byte("[Service]\nExecStart="+line+"\n")), " ")
		if got != want {
			t.Errorf("%s names %q, want %q", line, got, want)
		}
	}
}
