package overrides

import (
	"fmt"
	"strings"
	"testing"
)

const debian = `local all postgres peer
local   all   all   peer # "local" is for sockets
host all all 127.0.0.1/32 scram-sha-256
host all all ::1/128 \
  scram-sha-256
hostssl shop, mail +staff 10.0.0.0 255.0.0.0 cert
`

func TestARuleBelowOneThatMatchesFirst(t *testing.T) {
	for line, want := range map[string]string{
		"local shop app scram-sha-256":              "line 2 decides in place of line 7",
		"local shop app reject":                     "line 2 ",
		"local shop app peer map=apps":              "line 2 ",
		"local shop app peer":                       "",
		"local replication app trust":               "",
		`local "replication" app trust`:             "line 2 ",
		"hostssl shop app 127.0.0.1/32 trust":       "line 3 ",
		"host shop app ::1/128 trust":               "line 4 ",
		"host shop app 0.0.0.0/0 md5":               "",
		"host shop app 0.0.0.0/0 reject":            "line 3 ",
		"host shop app all reject":                  "line 3 ",
		"host shop app 192.0.2.0/24 reject":         "",
		"host all all 0.0.0.0/0 reject":             "",
		"hostssl mail +staff 10.1.0.0/16 trust":     "line 6 ",
		"host mail +staff 10.1.0.0/16 trust":        "",
		"hostssl mail +staff db.example.org reject": "",
		"# local shop app trust":                    "",
	} {
		got := fmt.Sprint(HiddenRules(debian+line+"\n", line))
		if !strings.Contains(got, want) || (want == "" && got != "[]") {
			t.Errorf("%s: got %q, want %q", line, got, want)
		}

		atTop := HiddenRules(line+"\n"+debian, line)
		if atTop != nil {
			t.Errorf("%s at the top: %s", line, atTop)
		}
	}
}

func FuzzWarning(f *testing.F) {
	f.Add(debian)
	f.Add("host a b 1.2.3.4 255.0.0.0\nlocal \"a b\nhost a, \\")
	f.Fuzz(func(t *testing.T, text string) {
		got := HiddenRules(text, "")
		if got != nil {
			t.Errorf("without own lines: %s", got)
		}
		HiddenRules(text, text)
	})
}
