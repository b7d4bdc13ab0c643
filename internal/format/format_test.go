package format_test

import (
	"bytes"
	"encoding/json"
	"os/exec"
	"strings"
	"testing"
	"unicode/utf8"

	"gyrum.ai/internal/format"
	"gyrum.ai/internal/format/ini"
	"gyrum.ai/internal/format/jsonfile"
	"gyrum.ai/internal/format/lines"
)

// edit is a text before and after Put and Remove. A result that begins with ! is a part of an error.
type edit struct{ text, put, removed string }

var iniEdits = []edit{
	{"", "[s]\nk = v\n", ""},
	{"k=0\n[a]\nk=1", "k=0\n[a]\nk=1\n\n[s]\nk=v\n", "k=0\n[a]\nk=1"},
	{"[a]\nk=1\n[ s ] ; c\n;k=2\n\tk  =  3 \nkk=4\n", "[a]\nk=1\n[ s ] ; c\n;k=2\n\tk  =  v \nkk=4\n", "[a]\nk=1\n[ s ] ; c\n;k=2\nkk=4\n"},
	{"\ufeff[s]\r\n a=1\r\n\r\n# b\r\n[b]", "\ufeff[s]\r\n a=1\r\n k=v\r\n\r\n# b\r\n[b]", "\ufeff[s]\r\n a=1\r\n\r\n# b\r\n[b]"},
	{"[s]\nk\n", "[s]\nk = v\n", "[s]\n"},
	{"[s]\nk: 1", "[s]\nk: v", "[s]\n"},
	{"[s]\nk=1\n[b]\n[s]\nk=v\n", "!2 times", "[s]\n[b]\n[s]\n"},
	{"[s]\nk=v\n  more\n", "!line 3", "!line 3"},
	{"[s]\nk=1 \\\n2\n", "!line 2", "!line 2"},
	{"[s]\na=1 \\\n", "!backslash", "[s]\na=1 \\\n"},
	{"[s]\n[b\nk=v\n", "!line 2 is not a section header", "!line 2"},
	{"[s] k=1\n", "!line 1 is not a section header", "!line 1"},
	{"[b\n[s]\na=[\n [1],\n ]\n", "[b\n[s]\na=[\n [1],\n ]\nk=v\n", "[b\n[s]\na=[\n [1],\n ]\n"},
	{"[s]\nk=v\nK=1\n", "!line 3 has k or its section in another case", "!line 3"},
	{"[s]\nK=1\n", "!declare key: K, unless the file is wrong", "!line 2"},
	{"[S]\nk=1\n", "!declare section: \"S\"", "!line 2"},
	{"[S]\na=1\n[b]\nK=1\n", "[S]\na=1\n[b]\nK=1\n\n[s]\nk=v\n", "[S]\na=1\n[b]\nK=1\n"},
	{"; c\r[s]\rk=1\r", "!carriage return", "!line 1"},
	{"{\"s\": {}}\n", "!format: json", "!format: json"},
	{"<?xml version=\"1.0\"?>\n<a b=\"c\"/>\n", "!XML", "!XML"},
	{"---\na:\n  b: 1\n", "!not look like an INI file", "---\na:\n  b: 1\n"},
	{"[\x00s\x00]\x00\n\x00", "!UTF-16", "!NUL"},
	{"\x7fELF\x02\x01", "!binary", "!binary"},
	{"[s]\nk  # for tests\n", "[s]\nk = v\n", "[s]\n"},
	{"[s]\nk:2\n", "[s]\nk:v\n", "[s]\n"},
	{"[s]\nk:\t2\n", "[s]\nk:\tv\n", "[s]\n"},
	{"[s]\nk:\n", "[s]\nk: v\n", "[s]\n"},
	{"[s]\nk = \r\n", "[s]\nk = v\r\n", "[s]\n"},
	{"[s]\nk:a=b\n", "!line 2", "!line 2"},
	{"[s]\nk\u00a0= 2\n", "!line 2", "!line 2"},
	{"[s]\ndeps =\n  six==1.0\n", "[s]\ndeps =\n  six==1.0\nk = v\n", "[s]\ndeps =\n  six==1.0\n"},
	{"[s]\naction = a\n  dummy[target=/t]\n", "[s]\naction = a\n  dummy[target=/t]\nk = v\n", "[s]\naction = a\n  dummy[target=/t]\n"},
	{"[s]\na = 1\n\n  k = v\n", "!dialect: plain", "!line 4"},
	{"[s]\nk = v\n  b=1\n", "!line 3", "!line 3"},
	{"[s]\nk = [\n1,\n]\n", "!several lines", "!several lines"},
	{"[s]\na = \"x\nk = v\n\"\n", "!line 3", "!line 3"},
	{"[s]\n  [b]\n", "!would be joined", "[s]\n  [b]\n"},
}

var jsonEdits = []edit{
	{"", "{\n  \"s\": {\"k\": \"v\"}\n}\n", ""},
	{`{"k":1e400}`, `{"k":1e400,"s":{"k":"v"}}`, `{"k":1e400}`},
	{"\ufeff{\"s\": {\r\n\t\"a\" : 1.0\r\n}}", "\ufeff{\"s\": {\r\n\t\"a\" : 1.0,\r\n\t\"k\" : \"v\"\r\n}}", "\ufeff{\"s\": {\r\n\t\"a\" : 1.0\r\n}}"},
	{`{"s":{ "\u006b": [1, {}] , "z":"}"}}`, `{"s":{ "\u006b": "v" , "z":"}"}}`, `{"s":{ "z":"}"}}`},
	{`{"s":{"a":1, "k":"\u0076"}}`, `{"s":{"a":1, "k":"\u0076"}}`, `{"s":{"a":1}}`},
	{`{"s":{"k":null }}`, `{"s":{"k":"v" }}`, `{"s":{ }}`},
	{`{"s":{"k":"v","k":2}}`, "!twice", "!twice"},
	{`{"s":[]}`, "!s is not a JSON object", "!s is not a JSON object"},
	{`{"s":{"k":1.0}}`, `{"s":{"k":"v"}}`, `{"s":{}}`},
	{"{\n// c\n}", "!line 2", "!line 2"},
}

func TestEdits(t *testing.T) {
	for entry, edits := range map[format.Entry][]edit{
		&ini.Entry{Section: "s", Key: "k", Values: []string{"v"}}: iniEdits,
		&ini.Entry{Key: "k", Values: []string{"v"}}: {
			{"[s]\nk=1\n", "!line 2 has k in [s]; name that section", "!name that section"},
			{"a=1\n[s]\nk=1\n", "a=1\nk=v\n[s]\nk=1\n", "a=1\n[s]\nk=1\n"},
			{"a: 1\nk: 2\n", "a: 1\nk: v\n", "a: 1\n"},
			{"a: 1\nb:\n  - c=d\n", "!not look like an INI file", "a: 1\nb:\n  - c=d\n"},
			{"a:\n  k: 1\n", "!line 2", "!line 2"},
			{"k:\n- 1\n", "!line 2", "!line 2"},
			{"k 22\n", "!line 1", "!line 1"},
			{"k=1\nexport k=2\n", "!line 2", "!line 2"},
		},
		&jsonfile.Entry{Path: []string{"s", "k"}, Value: []byte(`"v"`)}: jsonEdits,
	} {
		for _, e := range edits {
			check := func(do func([]byte) ([]byte, error), want string) {
				got, err := do([]byte(e.text))
				if part, fails := strings.CutPrefix(want, "!"); fails != (err != nil) || fails && !strings.Contains(err.Error(), part) || !fails && string(got) != want {
					t.Errorf("%q: got %q, %v, want %q", e.text, got, err, want)
				}
			}
			check(entry.Put, e.put)
			check(entry.Remove, e.removed)
		}
	}
}

func TestGitReadsTheEditedINI(t *testing.T) {
	text := []byte("[user]\n\tname = a\n[remote \"o\"]\n\turl = x\n\tname = r\n")
	for _, e := range []ini.Entry{{Section: "user", Key: "name", Values: []string{"b c"}}, {Section: `remote "o"`, Key: "prune", Values: []string{"true"}}, {Section: "core", Key: "name", Values: []string{"a=b"}}} {
		text = converges(t, e, text)
	}
	git := exec.Command("git", "config", "--file", "-", "--list")
	git.Stdin, git.Dir = bytes.NewReader(text), t.TempDir()
	if out, err := git.CombinedOutput(); err != nil || string(out) != "user.name=b c\nremote.o.url=x\nremote.o.name=r\nremote.o.prune=true\ncore.name=a=b\n" {
		t.Errorf("%v: %s", err, out)
	}
}

// converges checks what holds for every format. It returns the text after Put, or nil if Put refuses it.
func converges(t *testing.T, e format.Entry, text []byte) []byte {
	t.Helper()
	put, err := e.Put(text)
	if err != nil {
		return nil
	}
	if s, err := inspect(e, put); err != nil || s.Managed == 0 || s.Same != s.Managed {
		t.Fatalf("after Put: %q, %+v, %v", put, s, err)
	}
	if again, err := e.Put(put); err != nil || !bytes.Equal(again, put) {
		t.Fatalf("a second Put changes %q to %q, %v", put, again, err)
	}
	removed, err := e.Remove(put)
	if s, unread := inspect(e, removed); err != nil || unread != nil || s.Managed > 0 {
		t.Fatalf("after Remove: %q, %+v, %v, %v", removed, s, err, unread)
	}
	if s, _ := inspect(e, text); s.Managed > 0 {
		if others, _ := e.Remove(text); !bytes.Equal(others, removed) {
			t.Fatalf("Put changed other bytes: %q, %q", others, removed)
		}
		return put
	}
	same := 0
	for same < len(text) && text[same] == put[same] {
		same++
	}
	if !bytes.HasSuffix(put[same:], text[same:]) {
		t.Fatalf("Put did more than insert: %q", put)
	}
	return put
}

func FuzzINI(f *testing.F) {
	for _, e := range iniEdits {
		f.Add([]byte(e.text), "s", "k", "v")
	}
	f.Fuzz(func(t *testing.T, text []byte, section, key, value string) {
		if e := (ini.Entry{Section: section, Key: key, Values: []string{value}}); e.Check() == nil && utf8.ValidString(section+" "+key) {
			converges(t, e, text)
			if converges(t, e, nil) == nil {
				t.Error("a valid entry cannot be written into an empty file")
			}
		}
	})
}

func FuzzJSON(f *testing.F) {
	for _, e := range jsonEdits {
		f.Add([]byte(e.text), "s.k", `[1,"v"]`)
	}
	f.Fuzz(func(t *testing.T, text []byte, names, value string) {
		var raw json.RawMessage
		if json.Unmarshal([]byte(value), &raw) != nil || !utf8.ValidString(names) || len(names)+len(value) > 1000 {
			return
		}
		e := jsonfile.Entry{Path: strings.Split(names, "."), Value: raw}
		got := bytes.TrimPrefix(converges(t, e, text), []byte("\ufeff"))
		if s, _ := inspect(e, text); got == nil || s.Same > 0 {
			return
		}
		for _, name := range e.Path {
			var object map[string]json.RawMessage
			if err := json.Unmarshal(got, &object); err != nil {
				t.Fatal(err)
			}
			got = object[name]
		}
		if !bytes.Equal(got, raw) {
			t.Errorf("encoding/json reads %q, want %q", got, raw)
		}
	})
}

func inspect(e format.Entry, text []byte) (lines.State, error) {
	s, _, err := e.Examine(&format.Text{Bytes: text})
	return s, err
}
