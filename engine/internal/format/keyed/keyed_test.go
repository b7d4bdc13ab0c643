package keyed

import (
	"fmt"
	"strings"
	"testing"
)

func TestParse(t *testing.T) {
	for fields, want := range map[string]string{
		`"format":"ini","value":8`:                      "k = 8\n",
		`"format":"ini","section":"a.b","value":"no"`:   "[a.b]\nk = no\n",
		`"format":"json","section":"a.b","value":null`:  `"a": {"b": {"k": null}}`,
		`"format":"json","section":["a.b"],"value":[1]`: `"a.b": {"k": [1]}`,
		`"format":"ini","value":"a\n[b]"`:               "one line",
		`"format":"ini","value":[1]`:                    "number or boolean",
		`"format":"json","section":1,"value":1`:         "section must be",
		`"format":"json"`:                               "needs a value",
		`"format":"toml","value":1`:                     "unknown format",
	} {
		var text []byte
		e, err := Parse([]byte(`{"key":"k",` + fields + `}`))
		if err == nil {
			text, err = e.Put(nil)
		}
		if got := fmt.Sprint(string(text), err); !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", fields, got, want)
		}
	}
}
