package keyed

import (
	"fmt"
	"strings"
	"testing"
)

func TestParse(t *testing.T) {
	for fields, want := range map[string]string{
		`"format":"ini","value":8`:                           "k = 8\n",
		`"format":"ini","section":"a.b","value":"no"`:        "[a.b]\nk = no\n",
		`"format":"json","section":"a.b","value":null`:       `"a": {"b": {"k": null}}`,
		`"format":"json","section":["a.b"],"value":[1]`:      `"a.b": {"k": [1]}`,
		`"format":"ini","value":"a\n[b]"`:                    "one line",
		`"format":"ini","value":[[1]]`:                       "number or boolean",
		`"format":"ini","value":[]`:                          "one or more",
		`"format":"ini","value":[null]`:                      "number or boolean",
		`"format":"ini","value":["",1]`:                      "k =\nk = 1\n",
		`"format":"ini","value":null`:                        "k\n",
		`"format":"ini","dialect":"php","value":"a;b"`:       "begins a comment",
		`"format":"ini","path":"/etc/my.cnf","value":1`:      "needs a section",
		`"format":"ini","dialect":"perl","value":1`:          "unknown INI dialect",
		`"format":"json","dialect":"php","value":1`:          "only INI",
		`"format":"json","section":1,"value":1`:              "section must be",
		`"format":"ini","key":"!includedir /a","value":null`: "declare a line",
		`"format":"json"`:                                    "needs a value",
		`"format":"toml","value":1`:                          "unknown format",
	} {
		var text []byte
		e, err := Parse([]byte(`{"key":"k",`+fields+`}`), func(string) bool { return true })
		if err == nil {
			text, err = e.Put(nil)
		}
		if got := fmt.Sprint(string(text), err); !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", fields, got, want)
		}
	}
}

func TestValueLimitsARemoval(t *testing.T) {
	for _, c := range []struct {
		fields, text, want string
		dialect            bool
	}{
		{`"format":"ini","value":1`, "k=1\nk=2\n", "k=2\n", true},
		{`"format":"ini","value":null`, "k=1\nk\n", "", true},
		{`"format":"ini","value":"${secret:a}"`, "k=1\n", "", true},
		{`"format":"ini","value":1,"dialect":"its own"`, "k=1\nk=2\n", "", false},
		{`"format":"json","value":1`, `{"k":[1,2]}`, `{"k":[1,2]}`, true},
		{`"format":"json","value":[1,2]`, `{"k":[1,2]}`, `{}`, true},
		{`"format":"json","value":1`, `{"k":2}`, `{}`, false},
	} {
		e, err := Parse([]byte(`{"key":"k","state":"absent",`+c.fields+`}`), func(string) bool { return c.dialect })
		if err != nil {
			t.Fatal(err)
		}
		if got, err := e.Remove([]byte(c.text)); err != nil || string(got) != c.want {
			t.Errorf("%s in %q: got %q, %v, want %q", c.fields, c.text, got, err, c.want)
		}
	}
}
