package cuerole

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gyrum.ai/engine/catalog"
)

func TestAValueIsWrittenAsMeantOrRefused(t *testing.T) {
	const (
		inserted  = `"v=\(values.v)"`
		templated = `template.Execute("v={{.v}}", values)`
		looped    = `template.Execute("a=[{{range $i, $x := .v}}{{if $i}} {{end}}{{$x}}{{end}}]", values)`
		list      = "[80, 443]"
		whole     = "whole mapping or list"
		reference = `{secret_ref: "file:/etc/gyrum/secrets/db"}`
	)
	for _, c := range []struct{ typ, content, value, want, refusal string }{
		{"int | string", inserted, `"027"`, "v=027", ""},
		{"int | string", inserted, "027", "", "octal number 23"},
		{"int", inserted, "0644", "", "octal number 420"},
		{"_", inserted, "007", "", "written as 7"},
		{"_", inserted, "0x1F", "", "written as 31"},
		{"_", inserted, "+4930123", "", "written as 4930123"},
		{"_", inserted, "2024_01", "", "written as 202401"},
		{"_", inserted, "12e3", "", "written as 12000"},
		{"_", inserted, "True", "", "written as true"},
		{"_", `"v=\(values.v[0].a)"`, "[{a: 0o27}]", "", "written as 23"},
		{"string", inserted, "1.10", "v=1.10", ""},
		{`string | *"1"`, templated, "0640", "v=0640", ""},
		{"string", inserted, "True", "v=True", ""},
		{"int & >0 | *80", inserted, `"8080"`, "v=8080", ""},
		{"int & <9 | *8", inserted, `"10"`, "", "10 is not allowed"},
		{"int | *80", inserted, "", "v=80", ""},
		{"int", inserted, `"010"`, "", "this is a string"},
		{"bool | *true", inserted, "off", "v=false", ""},
		{`*"safe" | "fast"`, inserted, "Fast", "v=fast", ""},
		{`[...string] | *["a"]`, "json.Marshal(values.v)", "1.10", `["1.10"]`, ""},
		{`[...string]`, "json.Marshal(values.v)", "a b", "", "this is a string"},
		{`[...{port: int, tls?: bool}]`, "json.Marshal(values.v)", `[{port: "1"}, {port: 2, tls: yes}]`, `[{"port":1},{"port":2,"tls":true}]`, ""},
		{`[=~"^a"]: string`, "values.v.ab", "{ab: 12}", "12", ""},
		{`mode: string`, "values.v.mode", "{mode: 640}", "", "this is a number"},
		{"int", inserted, "0x1F", "v=31", ""},
		{"bool", inserted, "True", "v=true", ""},
		{"_", inserted, "1_000", "v=1000", ""},
		{"_", inserted, "22.10", "v=22.10", ""},
		{"_", templated, "22.10", "", "written as 22.1"},
		{"int", inserted, "18446744073692774399", "v=18446744073692774399", ""},
		{"int", templated, "18446744073692774399", "v=18446744073692774399", ""},
		{"int", inserted, "-98446744073692774399", "v=-98446744073692774399", ""},
		{"_", templated, reference, "", "not the secret"},
		{"_", "json.Marshal(values)", reference, "", "not the secret"},
		{"_", "yaml.Marshal(values)", reference, "", "not the secret"},
		{"_", `"secret_ref: other"`, reference, "secret_ref: other", ""},
		{"_", templated, "{a: 1}", "", "whole mapping"},
		{"_", templated, "[80, 443]", "", "whole mapping or list"},
		{"_", looped, list, "a=[80 443]", ""},
		{"_", `template.Execute("[{{index .v 0}} {{index .v 1}}]{{$all := .v}}{{if .v}}{{len .v}}{{end}}", values)`, list, "[80 443]2", ""},
		{"_", `template.Execute("[80 443]{{if false}}{{.v}}{{end}}", values)`, list, "[80 443]", ""},
		{"_", `template.Execute("{{range $k, $x := .v}}map[{{$k}}:{{$x}}]{{end}}", values)`, "{a: 1}", "map[a:1]", ""},
		{"_", `"[\(values.v[0]) \(values.v[1])]"`, list, "[80 443]", ""},
		{"_", `{bad: ` + templated + `, good: ` + looped + `}.good`, list, "a=[80 443]", ""},
		{"_", `[` + templated + `, ` + looped + `][1]`, list, "a=[80 443]", ""},
		{"_", looped + " + " + templated, list, "", whole},
		{"_", `template.Execute("{{.}}", values)`, list, "", whole},
		{"_", `template.Execute("{{range .v}}{{.}}{{end}}", values)`, "[[80, 443]]", "", whole},
		{"_", `template.Execute("{{with .v}}{{if false}}{{else}}{{.}}{{end}}{{end}}", values)`, list, "", whole},
		{"_", `template.Execute("{{define \"a\"}}{{.}}{{end}}{{template \"a\" .v}}", values)`, list, "", whole},
		{"_", `template.Execute("{{printf \"%v\" .v}}", values)`, list, "", whole},
		{"_", `template.Execute("{{$a := print .v}}{{$a}}", values)`, list, "", whole},
		{"_", `template.Execute("{{.v | html}}", {v: [for x in values.v {x}]})`, list, "", whole},
		{"_", `"a\(` + templated + `)"`, list, "", whole},
		{"_", `{let a = ` + templated + `, b: a}.b`, list, "", whole},
		{"_", `{_a: ` + templated + `, _a}`, list, "", whole},
		{"_", `{if true {a: ` + templated + `}}.a`, list, "", whole},
		{"_", `{if true {` + looped + `}}`, list, "a=[80 443]", ""},
		{"_", `[for _, x in {a: ` + templated + `} {b: x}][0].b`, list, "", whole},
		{"_", `json.Marshal([for x in [1] {` + templated + `}])`, list, "", whole},
		{"_", `[if false {"a"}, ` + templated + `][0]`, list, "", whole},
		{"_", `({#T: {in: _, out: template.Execute("{{.}}", in)}}.#T & {in: values.v}).out`, list, "", whole},
		{"_", `json.Marshal([for x in [1] {a: ` + templated + `}])`, list, "", whole},
		{"_", `yaml.Unmarshal(template.Execute("a: v={{.v}}", values)).a`, list, "", whole},
		{"_", `template.Execute("{{.a}}", {a: ` + templated + `})`, list, "", whole},
	} {
		t.Run(c.value, func(t *testing.T) {
			dir := t.TempDir()
			for name, text := range map[string]string{
				"hosts/h.yaml": "name: h\nroles: [r]\nvalues: {r: {v: " + c.value + "}}\n",
				"host-roles/r.cue": fmt.Sprintf(`package r
import (gyrum "gyrum.ai/cue:gyrum", "text/template", "encoding/json", "encoding/yaml")
_used: [template.Execute("", {}), json.Marshal(1), yaml.Marshal(1)]
gyrum.#Role & {role: "r", version: 1, resources: [{type: "file", path: "/srv/f", content: %s}]}
values: v: %s
`, c.content, c.typ),
			} {
				file := filepath.Join(dir, name)
				if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			cat, err := catalog.Open(dir)
			if err != nil {
				t.Fatal(err)
			}
			defer cat.Close()
			cat.SetEvaluator(Direct{})
			host, found := cat.Host("h")
			if c.refusal != "" {
				if !catalog.HasErrors(found) || !strings.Contains(fmt.Sprint(found), c.refusal) {
					t.Errorf("got %v, want %q", found, c.refusal)
				}
				return
			}
			if len(found) > 0 {
				t.Fatal(found)
			}
			if got, err := host.Resources[0].Content.Open(); err != nil || string(got) != c.want {
				t.Errorf("got %q, %v; want %q", got, err, c.want)
			}
		})
	}
}
