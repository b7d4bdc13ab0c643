package validate_test

import (
	"bytes"
	"encoding/binary"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/testdata/fixture"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/manifest/validate"
	"gyrum.ai/internal/util/seed"
)

const (
	roleFile = "host-roles/r.yaml"
	head     = "role: r\nversion: 1\nresources:\n"
)

func withRole(t testing.TB, text string) string {
	return fixture.NewCatalog(t, map[string]string{
		"catalog.yaml": "strict: false\n", "hosts/t.yaml": "name: t\nroles: [r]\n", roleFile: text,
	})
}

var choice = regexp.MustCompile(`(?s)«(.*?)¦(.*?)»`)

// variants returns the two texts that «first¦second» stands for, as manifests.
func variants(text string) (first, second string) {
	if strings.HasPrefix(text, "{type") {
		text = "- " + text + " # kept\n"
	}
	if strings.HasPrefix(text, "- ") {
		text = head + text
	}
	return choice.ReplaceAllString(text, "$1"), choice.ReplaceAllString(text, "$2")
}

// forms has manifests as people write them and as lint --fix leaves them.
var forms = []string{
	`{type: package, name: aa, version: «1.10¦"1.10"», hold: «On¦true», state: «Present¦present»}`,
	`{type: «File¦file», path: /ä, content: «1e3¦"1e3"», mode: «0640¦"0640"», owner: «33¦"33"»}`,
	`{type: directory, path: /srv/a, mode: «0o750¦"0750"», «owner: , ¦»«group: ~, ¦»force: «"no"¦false»}`,
	`{type: env, path: /a, vars: {A: «8080¦"8080"», B: «True¦"True"», C: «0777¦"0777"», D: «.inf¦".inf"», E: «1_000¦"1_000"», F: yes}}`,
	`{type: user, name: a, uid: «"1500"¦1500», groups: «sudo¦[sudo]»}`,
	`{type: user, name: a, uid: «1500.0¦1500», expires: «2027/1/31¦"2027-01-31"»}`,
	`{type: user, name: a, uid: &id 1500, group: «*id¦"1500"»}`,
	`{type: systemd_unit, name: «php8.2-fpm¦php8.2-fpm.service», state: «Running¦started», enabled: «yes¦true»}`,
	`{type: systemd_unit, id: «systemd_unit:a¦"systemd_unit:a.service"», name: «a¦a.service», enabled: «!!bool no¦false», restart_on: «file:/a/*¦["file:/a/*"]»}`,
	`{type: command, id: "command:a", run: [sleep, «5¦"5"»], creates: /a}`,
	`{type: file, path: "«\/¦/»a", content: "«\ud83d\ude00¦😀» \\/", validate: 'a \/'}`,
	"- type: file\n  path: /a\n  content: «!!binary |\n    aGk=¦hi»\n  mode: '0600'\n",
	"- &a {type: file, path: /a, mode: «0600¦\"0600\"»}\n- {<<: *a, path: /b}\n",
	"- type: file\n«  owner:\n¦»  «group: ¦»# kept\n  path: /a\n  content: |\n    all:\n    \t# a\\/b\n    \t\n    -\tc\n  mode: '0600'\n«\t¦»\n«\t¦ »# kept\n",
	"- &a {type: file, path: /a, owner: a}\n- «¦<<: *a\n  »path: /b # kept\n«  <<: *a\n¦»",
	"- type: user\n  name: a\n  groups:\n  -«\t¦ »sudo\n",
	head + "  «¦- »type: file # kept\n  «¦  »path: /a\n  «¦  »mode: «0600¦\"0600\"»\n# kept\ndescription: x\n",
	"role: r\nversion: «'1'¦1»\nresources: «¦[»{type: package, name: aa}«¦]»\n",
	"role: r\nversion: 1\n«description:\nrequires:\n¦»resources:«¦ []» # kept\n",
	"# kept\n«%YAML 1.2\n¦»---\n" + head + " []\n«---\n¦»# kept\n",
	"«---\n¦»# kept\n---\n" + head + " []\n...\n",
	"«\t¦ »{\n\t\"role\":\t\"r\",\n\t\"version\": 1,\n\t\"resources\": []\n}\n",
}

func utf16Of(order binary.AppendByteOrder, text string) string {
	var raw []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		raw = order.AppendUint16(raw, unit)
	}
	return string(raw)
}

func TestAFormGivesThePlanOfItsTidyForm(t *testing.T) {
	for _, form := range forms {
		t.Run("", func(t *testing.T) {
			typed, tidy := variants(form)
			want := fixture.Plan(t, withRole(t, tidy)).Digest
			crlf := strings.NewReplacer("\n", "\r\n").Replace
			for saved, tidy := range map[string]string{typed: tidy, "\ufeff" + crlf(typed): crlf(tidy),
				utf16Of(binary.LittleEndian, "\ufeff"+typed): tidy, utf16Of(binary.BigEndian, "\ufeff"+typed): tidy} {
				if fixture.Plan(t, withRole(t, saved)).Digest != want {
					t.Errorf("another plan for %q", saved)
				}
				if got, _ := new(catalog.Catalog).Tidy(roleFile, []byte(saved)); string(got) != tidy {
					t.Fatalf("got\n%q, want\n%q", got, tidy)
				}
			}
		})
	}
}

// A hub sends hosts the tidy form, so that hosts with an earlier version read it too.
func TestAliasesAndTagsAreExpandedForHosts(t *testing.T) {
	typed, tidy := variants("- «&a ¦»{type: file, path: /a, owner: a, content: «!!str 1.10¦'1.10'»}\n" +
		"- {path: /b, «<<: [{owner: b}, *a]¦type: file, owner: b, content: '1.10'»}\n- {type: file, path: /c, content: \"\\tx\\n y\\n\"}\n")
	p := fixture.Plan(t, fixture.NewCatalog(t, map[string]string{"hosts/t.yml": "name: t\nroles:\n", "catalog.yml": "defaults: r\n", "host-roles/r.yml": typed}))
	files, err := p.Alone(time.Now(), nil)
	if err != nil || bytes.ContainsAny(files[roleFile], "&*!<") || string(files["hosts/t.yaml"]) != "name: t\nroles: [r]\n" {
		t.Fatalf("%q, %v", files, err)
	}
	for _, text := range []string{tidy, string(files[roleFile])} {
		if fixture.Plan(t, withRole(t, text)).Digest != p.Digest {
			t.Errorf("another plan for %s", text)
		}
	}
}

func TestAnAmbiguousFormIsRefusedWithAHintThatWorks(t *testing.T) {
	for form, want := range map[string]string{
		`{type: file, path: /a, mode: «640¦"0640"»}`:                                              `octal or a decimal mode; put it in quotes: "0640"`,
		`{type: directory, path: /srv/a, mode: «1777¦"1777"»}`:                                    `put it in quotes: "1777"`,
		`{type: file, path: /a, mode: 0600, content: «~¦""»}`:                                     `"" for an empty string`,
		`{type: env, path: /a, vars: {A: «null¦""»}}`:                                             `"" for an empty string`,
		`{type: postgres_role, name: a, expires: "«2027-02-30¦2028-02-29»"}`:                      "an existing date",
		`{type: postgres_role, name: a, expires: "«2100¦2000»-02-29T12:00:00Z"}`:                  "an existing date",
		`{type: user, name: a, expires: "2027-04-«31¦30»"}`:                                       "a date in quotes",
		`{type: postgres_role, name: a, password: «swordfish¦{secret_ref: "file:/a"}»}`:           `a string; write {secret_ref`,
		`{type: sysctl, name: net.ipv4.ip_forward, value: «true¦1»}`:                              "write 1 or 0",
		`{type: sysctl, name: net.ipv4.ip_forward, value: «no¦0»}`:                                "write 1 or 0",
		"- type: line\n  path: /a\n  key: a\n  line: >«¦-»\n    a\n":                              "write >- in place of >",
		`{type: user, name: a, uid: «"0100"¦100»}`:                                                "without a leading zero",
		`{type: user, name: a, groups: «sudo adm¦[sudo, adm]»}`:                                   "write a list: [sudo, adm]",
		`{type: command, id: "command:a", run: a, creates: /a, timeout: «90¦"90s"»}`:              `90 has no unit; write a duration such as "90s"`,
		`{type: systemd_unit, name: a, state: «restarted¦started, restart_on: "file:/*"»}`:        "needs a restart in restart_on",
		`{type: systemd_unit, name: a.«servce¦service», state: started}`:                          ".service, .timer",
		`{type: file, path: /a, content: «¦"»https://example.org/a?b=1«¦"»}`:                      ":4:35: syntax: inside [ ] or { }",
		"- type: command\n  id: command:a\n  creates: /a\n  run: [127.0.0.1,\n    «::1¦'::1'»]\n": ":8:5: syntax: inside [ ] or { }",
		"- type: line\n  path: /a\n  key: a\n  line: a\n  match: «#Port¦'#Port'»\n":               "in quotes if it begins with #",
		"- type: file\n  path: /a\n  content: |«¦2»\n    \ta\n":                                   "in line 6: write |2",
		"- type: file\n  path: /a\n  content: |«¦4»-\n      \t# a\n      b\n":                     "in line 6: write |4-",
		"- type: file\n  path: /a\n  content: |«¦2»\n       a\n    b\n":                           "in line 6: write |2",
	} {
		t.Run("", func(t *testing.T) {
			typed, corrected := variants(form)
			if found := fixture.Open(t, withRole(t, typed)).Validate(); len(found) != 1 || !strings.Contains(found[0].String(), want) {
				t.Errorf("%s: got %v, want %s", form, found, want)
			}
			fixture.Plan(t, withRole(t, corrected))
		})
	}
}

func TestAnEmptyFieldNeverAllowsMore(t *testing.T) {
	for resource, fields := range map[string]string{
		"type: ufw_rule, name: a, port: 5432":                                   "from to interface proto action direction state",
		"type: ufw_rule, name: a, from: 10.0.0.1":                               "port",
		"type: ufw_rule, name: a, policy: deny":                                 "outgoing only_declared",
		"type: postgres_role, name: a":                                          "member_of login expires connection_limit",
		"type: postgres_database, name: a":                                      "allow_connections connection_limit",
		"type: user, name: a":                                                   "groups shell locked expires state",
		"type: file, path: /a, content: a":                                      "mode validate once",
		"type: file, path: /a, content: a, mode: '4755'":                        "owner",
		"type: file, path: /a, content: a, mode: '2755'":                        "group",
		"type: file, path: /a, mode: '0600'":                                    "owner group",
		"type: directory, path: /srv/a, recursive: true":                        "owner group",
		"type: directory, path: /srv/a":                                         "mode",
		"type: directory, path: /srv/a, only_declared: true":                    "source",
		"type: file, path: /a, mode: '0640'":                                    "source",
		"type: file, path: /a, content: '${secret:a}'":                          "secrets",
		"type: file, path: /a, source: a":                                       "secrets",
		"type: setting, path: /a, format: json, key: a, value: ['${secret:a}']": "secrets",
		"type: line, path: /a, key: a, line: a":                                 "match after before validate",
		"type: command, id: 'command:a', run: a, creates: /a":                   "user cwd",
		"type: cron_job, name: a, schedule: '@daily', command: a":               "user mode",
		"type: systemd_unit, name: a.service, enabled: true":                    "validate",
	} {
		for _, field := range strings.Fields(fields) {
			for _, empty := range []string{"", "~", "null"} {
				text := "  - {" + resource + ", " + field + ": " + empty + "}\n"
				if found := catalog.CheckResources([]byte(text)); len(found) != 1 || !strings.Contains(found[0].String(), field+": this is empty, and leaving it out would allow more") {
					t.Errorf("%s: %v", text, found)
				}
				if tidy, _ := new(catalog.Catalog).Tidy(roleFile, []byte(head+text)); string(tidy) != head+text {
					t.Errorf("lint --fix writes %s", tidy)
				}
			}
		}
	}
	c := fixture.Open(t, fixture.NewCatalog(t, map[string]string{
		"catalog.yaml": "approvals:\nignore:\n- {resource: 'file:/a', reason: a, until: 2100-01-01, where: }\n", "hosts/a.yaml": "name: a\nroles:\n"}))
	if found := c.Validate(); len(found) != 2 {
		t.Errorf("empty approvals and where: %v", found)
	}
}

// Each field of each definition gets wrong values of many kinds. Every value that a hint then shows must be accepted there.
func TestEveryValueInAHintIsAccepted(t *testing.T) {
	shown := regexp.MustCompile(`(\{secret_ref: "(?:provider:name|age:secrets/NAME.age)"\})|did you mean (\S+)\?|such as ([^ ",#]+)$|write a list: (.*)|(\[\])|[^:] ("[^"]*")|quotes: ("[^"]*")|write (\w+) or (\w+)(?:$|[;,])`)
	tried := 0
	var visit func(v *schema.Value, name string)
	visit = func(v *schema.Value, name string) {
		check := func(text string) []document.Finding {
			r := &document.Report{}
			if f := document.Read(r, []byte("v: "+text)); f != nil {
				validate.Normalizer{File: f}.Value(f.Root.Get("v"), v, name)
				(&validate.Checker{Report: r}).Value(f.Root.Get("v"), v, name)
			}
			return slices.DeleteFunc(r.Findings, func(f document.Finding) bool { return f.Path != name && f.Path != "" })
		}
		for _, wrong := range []string{"", `""`, "0", "90", "640", "999", "1777", "0100", "-1", "1.5", "yes", "a b", "a, b", "'?'", "installed", "restarted", "stoped", "[]", "[[]]", "{}"} {
			for _, f := range check(wrong) {
				for _, m := range shown.FindAllStringSubmatch(f.Hint, -1) {
					for _, value := range m[1:] {
						if value == "" || f.Rule == document.RuleMissing {
							continue
						}
						tried++
						if found := check(value); len(found) > 0 {
							t.Errorf("%s: %s: the hint %q leads to %s", name, wrong, f.Hint, found[0].Message)
						}
					}
				}
			}
		}
		for _, a := range v.Alts {
			for i := range a.Fields {
				visit(&a.Fields[i].Value, name+"."+a.Fields[i].Name)
			}
			if a.Items != nil {
				visit(a.Items, name+"[]")
			}
		}
	}
	all := &schema.Definitions
	visit(&schema.Value{Alts: []*schema.Alt{all.Role, all.Host, all.Catalog}}, "file")
	for _, typ := range all.Types {
		visit(&schema.Value{Alts: []*schema.Alt{typ.Def}}, typ.Name)
	}
	if tried < 500 {
		t.Errorf("only %d hints show a value", tried)
	}
}

// FuzzTidy checks that rewriting and rendering a file keep what it declares.
func FuzzTidy(f *testing.F) {
	for _, form := range forms {
		typed, _ := variants(form)
		f.Add([]byte(typed))
	}
	f.Fuzz(keepsMeaning)
}

func TestMutatedFormsKeepTheirMeaning(t *testing.T) {
	random := seed.Rand(t)
	tokens := strings.Split("\t;\n;\r; ;- ;: ;,;#;&a ;*a;!!str ;!!null ;<<: ;[;];{;};|;>;';\";\\/;? ;---\n;...\n;~;é;\u00a0;1;\n  x:", ";")
	for range 3000 {
		text, _ := variants(forms[random.IntN(len(forms))])
		for range 1 + random.IntN(3) {
			at := random.IntN(len(text))
			text = text[:at] + tokens[random.IntN(len(tokens))] + text[min(len(text), at+random.IntN(3)):]
		}
		keepsMeaning(t, []byte(text))
	}
}

func keepsMeaning(t *testing.T, raw []byte) {
	read := func(raw []byte) *document.Node {
		file := document.Read(&document.Report{}, raw)
		if file == nil {
			return nil
		}
		validate.Normalizer{File: file, Type: func(name string) *schema.Type {
			if t := schema.Definitions.Find(name); t.Def != nil {
				return t
			}
			return nil
		}}.Role(file.Root)
		return file.Root
	}
	before := read(raw)
	if before == nil || before.Kind != schema.Map {
		return
	}
	tidy, _ := new(catalog.Catalog).Tidy(roleFile, raw)
	for _, after := range []*document.Node{read(tidy), document.Parse(&document.Report{}, before.YAML())} {
		if after == nil || !bytes.Equal(before.JSON(), after.JSON()) {
			t.Errorf("%q became %q and %q", raw, tidy, before.YAML())
		}
	}
}

func TestNearMissesInTheCatalogFile(t *testing.T) {
	c := fixture.Open(t, fixture.NewCatalog(t, map[string]string{
		"catalog.yaml": "freeze: {reason: a, from: 2026-12-24, until: 02.01.2027, where: {site: north}}\n",
		"hosts/a.yaml": "name: a\nroles:\nlabels: {site: north}\n", "hosts/b.yaml": "name: b\nroles:\nlabels: {site: North}\n"}))
	if found := c.Validate(); len(found) != 1 || found[0].Path != "freeze[0].until" {
		t.Errorf("errors: %v", found)
	}
	if found := c.Warnings(); len(found) != 1 || found[0].Pos.File != "hosts/b.yaml" || found[0].Hint != "write north" {
		t.Errorf("warnings: %v", found)
	}
}
