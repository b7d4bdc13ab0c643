package format_test

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/internal/format"
	"gyrum.ai/internal/format/ini"
	"gyrum.ai/internal/format/jsonfile"
)

// converge does what an apply does. It returns the text and the note that the next check has.
func converge(e ini.Entry, text string) (after, note string, err error) {
	if err := e.Check(); err != nil {
		return "", "", err
	}
	raw := []byte(text)
	s, err := inspect(e, raw)
	switch {
	case err == nil && e.Absent && s.Managed > 0:
		raw, err = e.Remove(raw)
	case err == nil && !e.Absent && (s.Managed == 0 || s.Same < s.Managed):
		raw, err = e.Put(raw)
	}
	if err != nil {
		return "", "", err
	}
	s, note, err = e.Examine(&format.Text{Bytes: raw})
	if err != nil || e.Absent != (s.Managed == 0) || s.Same < s.Managed {
		panic(fmt.Sprintf("%+v changes %q to %q and does not converge: %+v, %v", e, text, raw, s, err))
	}
	return string(raw), note, nil
}

func TestDialects(t *testing.T) {
	const php, unit = "[PHP]\npost_max_size = 8M\nextension=ctype\n", "/etc/systemd/system/a.service.d/x.conf"
	v := func(values ...string) []string { return values }
	for _, c := range []struct {
		ini.Entry
		text, want, note string // a want that begins with ! is a part of an error
	}{
		{ini.Entry{Key: "post_max_size", Values: v("64M")}, php, "!in [PHP]; name that section", ""},
		{ini.Entry{Key: "post_max_size", Values: v("64M")}, "post_max_size = 64M\n" + php, "!line 3 in [PHP]", ""},
		{ini.Entry{Section: "x", Key: "a", Values: v("1")}, php + "[PATH=/x]\n", "!sets nothing globally", ""},
		{ini.Entry{Section: "PHP", Key: "extension", Values: v("ftp")}, php, "!list all the values", ""},
		{ini.Entry{Key: "extension", Values: v("ftp")}, "extension=ctype\n", "!list all the values", ""},
		{ini.Entry{Section: "PHP", Key: "extension", Values: v("ctype", "ftp"), List: true}, php, php + "extension=ftp\n", ""},
		{ini.Entry{Section: "PHP", Key: "extension", Values: v("ftp"), Absent: true}, php + "extension=\"ftp.so\" ; c\n", php, ""},
		{ini.Entry{Section: "PHP", Key: "e", Values: v("E_ALL & ~(E_NOTICE | 2)")}, php, php + "e=E_ALL & ~(E_NOTICE | 2)\n", ""},
		{ini.Entry{Section: "PHP", Key: "e"}, php, "!without a value is ignored", ""},
		{ini.Entry{Key: "k", Values: v("1"), Absent: true}, "k=1\nk=2\n", "k=2\n", "stays with another value"},
		{ini.Entry{Key: "k", Values: v("1"), Absent: true, List: true}, "k=1\nk=2\n", "k=2\n", ""},
		{ini.Entry{Key: "k", Values: v("${secret:a}"), Absent: true}, "k=1\nk=2\n", "!not compared", ""},
		{ini.Entry{Key: "k", Values: v("2"), List: true}, "k=1\na=1\nk=2", "k=2\na=1\n", ""},
		{ini.Entry{Section: "s", Key: "skip-networking", Values: v("")}, "[s]\nskip-networking\n", "!value: null", ""},
		{ini.Entry{Section: "mysqld", Key: "skip-networking", Values: v("")}, "", "!value: null", ""},
		{ini.Entry{Section: "mysqld", Key: "skip-networking"}, "[mysqld]\nskip_networking = 0\n", "[mysqld]\nskip_networking\n", ""},
		{ini.Entry{Section: "mysqld", Key: "ssl"}, "[mysqld]\nssl # c\n", "[mysqld]\nssl # c\n", ""},
		{ini.Entry{Section: "mysqld", Key: "ssl"}, "[mysqld]\nssl\nskip-ssl\n", "!line 3 overrides", ""},
		{ini.Entry{Section: "mysqld", Key: "port", Values: v("1")}, "[mysqld]\n[mariadb]\nport=2\n", "!line 3 in [mariadb]", ""},
		{ini.Entry{Section: "mysqld", Key: "port", Values: v("1")}, "[mysqld]\nport=2\n!includedir /a\n", "[mysqld]\nport=1\n!includedir /a\n", "line 3 includes"},
		{ini.Entry{Section: "client", Key: "password", Values: v("a#b"), Path: "/root/.my.cnf"}, "", "!# in the value", ""},
		{ini.Entry{Section: "Service", Key: "ExecStart", Values: v("", "/b"), List: true, Path: unit}, "[Service]\nExecStart=\nExecStart=/a\n", "[Service]\nExecStart=\nExecStart=/b\n", ""},
		{ini.Entry{Section: "Service", Key: "ExecStart", Values: v("/b"), Path: unit}, "", "[Service]\nExecStart = /b\n", "adds to the unit's command"},
		{ini.Entry{Section: "s", Key: "k", Absent: true}, "[DEFAULT]\nk=1\n[s]\nk=2\n", "[DEFAULT]\nk=1\n[s]\n", "line 2 in [DEFAULT]"},
		{ini.Entry{Section: "s", Key: "k", Values: v("#fff")}, "", "[s]\nk = #fff\n", "end the value"},
		{ini.Entry{Section: "s", Key: "k", Values: v("#fff"), Dialect: "plain"}, "[s]\nK=1\n  k=2\n", "[s]\nK=1\n  k=#fff\n", ""},
		{ini.Entry{Section: "global", Key: "idmap config * : backend", Values: v("a;b"), Path: "/etc/samba/smb.conf"}, "[global]\na = 1\n  idmap config * : backend = tdb\n", "[global]\na = 1\n  idmap config * : backend = a;b\n", ""},
		{ini.Entry{Section: "s", Key: "k", Values: v("1"), Path: "/etc/fail2ban/jail.local"}, "[s]\na = 1\n  k = 2\n", "[s]\na = 1\n  k = 2\nk = 1\n", ""},
		{ini.Entry{Key: "k", Values: v("1")}, "[s]\na=1\n", "!name the section", ""},
		{ini.Entry{Key: "k", Values: v("1")}, ";k = 0\n[s]\n", "k = 1\n;k = 0\n[s]\n", ""},
		{ini.Entry{Section: "PHP", Key: "k", Values: v("None")}, "", "[PHP]\nk = None\n", "empty string"},
		{ini.Entry{Section: "PHP", Key: "k", Values: v("1")}, "[PHP]\nk=a(\na=b=\n", "[PHP]\nk=1\na=b=\n", ""},
		{ini.Entry{Section: "s", Key: "k", Values: v("1"), Dialect: "python"}, "[s]\nk=1\n[t]\na=1\nA=2\n", "[s]\nk=1\n[t]\na=1\nA=2\n", "line 5 repeats"},
		{ini.Entry{Section: "s", Key: "k", Values: v("1"), Dialect: "python"}, "[s]\nk=1\n[s]\n", "[s]\nk=1\n[s]\n", "line 3 repeats"},
		{ini.Entry{Section: "s", Key: "k", Values: v("1"), Dialect: "git"}, "[s]\nk=1\n[include]\npath=a\n", "[s]\nk=1\n[include]\npath=a\n", "line 4 includes"},
		{ini.Entry{Section: "include", Key: "path", Absent: true, Values: v("a"), List: true, Dialect: "git"}, "[include]\npath=b\n", "[include]\npath=b\n", ""},
		{ini.Entry{Key: "K", Values: v(`"a b"$C`), Path: "/etc/default/a"}, "", "K=\"a b\"$C\n", ""},
		{ini.Entry{Key: "K", Values: v("a b"), Path: "/etc/default/a"}, "", "K=a b\n", "only a part"},
		{ini.Entry{Key: "K", Values: v("a"), Path: "/etc/default/a"}, "K = a\n", "K = a\n", "spaces around"},
		{ini.Entry{Key: "k", Values: v("1"), Path: "/a.yml"}, "# c\n", "!not look like an INI file", ""},
	} {
		got, note, err := converge(c.Entry, c.text)
		part, fails := strings.CutPrefix(c.want, "!")
		if fails != (err != nil) || fails && !strings.Contains(err.Error(), part) || !fails && got != c.want || !strings.Contains(note, c.note) || c.note == "" && note != "" {
			t.Errorf("%+v in %q: got %q, note %q, %v; want %q, note %q", c.Entry, c.text, got, note, err, c.want, c.note)
		}
	}
}

func TestJSONNumbersKeepTheirType(t *testing.T) {
	for pair, same := range map[[2]string]int{
		{"1.0", "1.0"}: 1, {"1.50", "1.5"}: 1, {"[0.15e1]", "[1.5]"}: 1, {"100.0", "1E+2"}: 1, {"0.0", "0e5"}: 1, {"-0.50", "-5e-1"}: 1,
		{"1.0", "1"}: 0, {"-1.5", "1.5"}: 0, {"10.0", "1.0"}: 0, {"0.01", "0.1"}: 0, {"0.10000000000000000001", "0.1"}: 0, {"1.0", `"1e0"`}: 0,
	} {
		s, err := inspect(jsonfile.Entry{Path: []string{"k"}, Value: []byte(pair[0])}, []byte(`{"k":`+pair[1]+`}`))
		if err != nil || s.Same != same {
			t.Errorf("%v: %+v, %v", pair, s, err)
		}
	}
}

func TestJSONNamesThatProgramsConfuse(t *testing.T) {
	for text, want := range map[string]string{`{"a":{"b":1,"B":2}}`: "another case", `{"A":{}}`: "another case", `{"a.b":2}`: `the name "a.b"`} {
		if _, note, err := (jsonfile.Entry{Path: []string{"a", "b"}, Value: []byte("1")}).Examine(&format.Text{Bytes: []byte(text)}); err != nil || !strings.Contains(note, want) {
			t.Errorf("%s: %q, %v", text, note, err)
		}
	}
}

// BenchmarkEveryKey examines each key of a file. Ten times the keys should take ten times as long.
func BenchmarkEveryKey(b *testing.B) {
	for _, n := range []int{100, 1000} {
		var raw []byte
		for i := range n {
			raw = fmt.Appendf(raw, "[s%d]\nk%d = v\n", i/10, i)
		}
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			for b.Loop() {
				text := &format.Text{Bytes: raw}
				for i := range n {
					if s, _, err := (ini.Entry{Section: fmt.Sprint("s", i/10), Key: fmt.Sprint("k", i), Values: []string{"v"}}).Examine(text); s.Same != 1 {
						b.Fatal(s, err)
					}
				}
			}
		})
	}
}
