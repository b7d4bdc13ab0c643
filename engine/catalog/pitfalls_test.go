package catalog_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/testdata/fixture"
)

func TestPitfalls(t *testing.T) {
	const db, unit = `, secrets: {db: {secret_ref: "file:/s"}}`, "type: file, path: /etc/systemd/system/a.service, "
	const literal, pattern, secret = "placeholder", "unmatched-pattern", "secret-in-unit"
	for resource, want := range map[string]string{
		`type: file, path: /a, content: "${secret:db}"`:                                                                                        literal,
		`type: file, path: /a, content: "` + strings.Repeat("x", 70000) + `${secret:db}"`:                                                      literal,
		`type: file, path: /a, source: dir/text`:                                                                                               literal,
		`type: directory, path: /a, source: dir`:                                                                                               literal,
		`type: line, path: /a, key: k, line: "requirepass ${secret:db | json}"`:                                                                literal,
		`type: setting, path: /a, format: json, key: k, value: {a: ["${secret:db}"]}`:                                                          literal,
		`type: env, path: /a, vars: {DSN: "${secret:db}"}`:                                                                                     literal,
		`type: command, id: "command:c", run: [echo, "${secret:db}"], creates: /a`:                                                             literal,
		`type: cron_job, name: a, schedule: "@daily", command: "echo ${secret:db}"`:                                                            literal,
		`type: file, path: /a, content: "${secret:db}", validate: "a ${secret:db}"` + db:                                                       literal,
		`type: file, path: /a, source: dir/text` + db:                                                                                          "",
		`type: file, path: /a, source: binary`:                                                                                                 "",
		`type: file, path: /a, content: "$${secret:db}", secrets: {}`:                                                                          "",
		`type: file, path: /a, content: "echo ${secret:-none}"`:                                                                                "",
		`type: systemd_unit, name: a.service, state: started, restart_on: ["file:/etc/rdis/**"]`:                                               pattern,
		`type: systemd_unit, name: a.service, state: started, reload_on: ["package:ngnix*"]`:                                                   pattern,
		`type: command, id: "command:c", run: c, run_on: ["command:*"]`:                                                                        pattern,
		`type: systemd_unit, name: a.service, state: started, restart_on: ["file:/etc/other/*"]`:                                               "",
		unit + `content: "[Service]\nEnvironment=PW=${secret:db}\n"` + db:                                                                      secret,
		unit + `content: "Environment = A=1 \\\n# c\n  PW=${secret:db}"` + db:                                                                  secret,
		unit + `content: "ExecStart=/bin/a --password ${secret:db}"` + db:                                                                      secret,
		unit + `source: dir/text` + db:                                                                                                         secret,
		unit + `content: "SetCredentialEncrypted=a: \\\n ${secret:db}\n#${secret:db}"` + db:                                                    "",
		`type: line, path: /etc/systemd/system/a.service.d/b.conf, key: k, match: "^Environment=PW", line: "Environment=PW=${secret:db}"` + db: secret,
		`type: setting, path: /lib/systemd/system/a@.service, format: ini, section: Service, key: Environment, value: "PW=${secret:db}"` + db:  secret,
		`type: file, path: /etc/containers/systemd/a.container, source: dir/text` + db:                                                         secret,
		`type: file, path: /home/a/.config/systemd/user/a.service, source: dir/text` + db:                                                      secret,
		`type: file, path: /opt/a/a.service, source: dir/text` + db:                                                                            secret,
		`type: file, path: /etc/systemd/system/a.service.d/env, source: dir/text` + db:                                                         "",
		`type: file, path: /etc/systemd/network/wg.netdev, content: "PrivateKey=${secret:db}"` + db:                                            "",
	} {
		severities := map[string]string{"strict: false": catalog.SeverityWarn, "id: a": catalog.SeverityError}
		for settings, severity := range severities {
			c := fixture.Open(t, fixture.NewCatalog(t, map[string]string{
				"catalog.yaml": settings, "hosts/t.yaml": "name: t\nroles: [r]\n",
				"host-roles/r.yaml":           "role: r\nversion: 1\nresources:\n  - {" + resource + "}\n",
				"host-roles/r/files/dir/text": "Environment=PW=${secret:db}\n", "host-roles/r/files/binary": "\x00${secret:db}",
				"host-roles/other.yaml": "role: other\nversion: 1\nresources: [{type: file, path: /etc/other/a, content: a}]\n",
			}))
			p, onHost := c.Host("t")
			if p != nil {
				for _, r := range p.Resources {
					for _, pitfall := range p.Pitfalls(r.ID) {
						onHost = append(onHost, pitfall.Finding)
					}
				}
			}
			for _, found := range [][]catalog.Finding{c.ValidateWithPitfalls(), onHost} {
				if want == "" && len(found) > 0 || want != "" && (len(found) != 1 || found[0].Rule != want || found[0].Severity != severity) {
					t.Errorf("%.200s, %s: %q, want %q", resource, settings, fixture.Lines(found), want)
				}
			}
			if refused := want != "" && severity == catalog.SeverityError; (p == nil) != refused {
				t.Errorf("%.200s, %s: refused is %t", resource, settings, p == nil)
			}
		}
	}
}

// What may be harmless stays a warning in a strict catalog.
func TestUncertainPitfalls(t *testing.T) {
	dir := fixture.One(t, `
  - {type: file, path: /etc/systemd/system/a.service, content: {secret_ref: "file:/s"}}
  - {type: systemd_unit, name: a.service, state: started, restart_on: ["file:/etc/other/*"]}
`)
	fixture.Write(t, filepath.Join(dir, "catalog.yaml"), "strict: true")
	fixture.Write(t, filepath.Join(dir, "host-roles/other.yaml"), "[")
	p := fixture.Plan(t, dir)
	for _, r := range p.Resources {
		if found := p.Pitfalls(r.ID); len(found) != 1 {
			t.Errorf("%s: %+v", r.ID, found)
		}
	}
}

// A host's part has no key that a released version refuses, and gives the same results as the whole catalog.
func TestAHostsPartOfAStrictCatalog(t *testing.T) {
	dir := fixture.One(t, `  - {type: systemd_unit, name: a.service, state: started, restart_on: ["file:/etc/other/*"]}`)
	fixture.Write(t, filepath.Join(dir, "host-roles/other.yaml"), "role: other\nversion: 1\nresources: [{type: file, path: /etc/other/a, content: a}]\n")
	for settings, want := range map[string]string{
		"strict: true":  "x-gyrum-strict: true\n",
		"strict: false": "x-gyrum-strict: false\n",
	} {
		fixture.Write(t, filepath.Join(dir, "catalog.yaml"), settings)
		whole := fixture.Plan(t, dir)
		files, err := whole.Alone(time.Now(), nil)
		if err != nil || string(files["catalog.yaml"]) != want {
			t.Fatalf("%q, %v", files["catalog.yaml"], err)
		}
		texts := map[string]string{}
		for name, raw := range files {
			texts[name] = string(raw)
		}
		part := fixture.Plan(t, fixture.NewCatalog(t, texts))
		if part.Strict() != (settings == "strict: true") || whole.Strict() != part.Strict() ||
			part.Digest != whole.Digest || part.Pitfalls("systemd_unit:a.service") != nil {
			t.Errorf("%s: %+v", settings, part)
		}
	}
}

func TestAFileStandsForItsLinesAndSettings(t *testing.T) {
	p := fixture.Plan(t, fixture.One(t, `
  - {type: line, path: /etc/a, key: one, line: one}
  - {type: line, path: /etc/a, key: two, line: two}
  - {type: line, path: /etc/a.bak, key: one, line: one}
  - {type: setting, path: /etc/b, format: ini, key: k, value: v}
  - {type: file, path: /etc/c, mode: "0600"}
  - {type: line, path: /etc/c, key: one, line: one}
  - {type: systemd_unit, name: a.service, state: started, restart_on: ["file:/etc//a", "line:/etc/a#one", "file:/etc/c"], reload_on: ["file:/etc/b"]}
  - {type: command, id: "command:c", run: c, run_on: ["file:/etc/b"]}
`))
	got := []string{string(p.Resources[6].Field("restart_on")), string(p.Resources[6].Field("reload_on")), string(p.Resources[7].Field("run_on"))}
	if want := []string{`["line:/etc/a#one","line:/etc/a#two","file:/etc/c"]`, `["setting:/etc/b#k"]`, `["setting:/etc/b#k"]`}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

// A YAML role with values has the pitfalls of its manifests, and validation agrees with every host about them.
func TestPitfallsOfARoleWithValues(t *testing.T) {
	const unit = "\n- {type: systemd_unit, name: a.service, state: started, reload_on: ['file:/etc/a/**']}"
	for resources, want := range map[string]string{
		"- {type: file, for_each: paths, path: '${each:value}', content: a}" + unit:                                                        "", // only on the other host
		"- {for_each: none, resources: [{type: file, path: '/etc/a/${each:value}', content: a}]}" + unit:                                   "",
		"- {type: file, when: {tls: true}, path: /etc/a/tls, content: a}" + unit:                                                           "",
		"- {type: file, for_each: none, path: '/etc/b/${each:value}', content: a}" + unit:                                                  "unmatched-pattern",
		"- {type: file, path: /a, content: '${value:tls} ${secret:db}'}":                                                                   "placeholder",
		"- {type: file, path: /etc/systemd/system/a.service, content: 'Environment=A=${secret:a}', secrets: {a: {secret_ref: 'file:/s'}}}": "secret-in-unit",
	} {
		c := fixture.Open(t, fixture.NewCatalog(t, map[string]string{
			"catalog.yaml": "strict: true", "hosts/t.yaml": "name: t\nroles: [r]\n", "hosts/u.yaml": "name: u\nroles: [r]\nvalues: {r: {paths: [/etc/a/b]}}\n",
			"host-roles/r.yaml": "role: r\nversion: 1\nvalues: {paths: [], none: [], tls: false}\nresources:\n" + resources + "\n",
		}))
		_, onHost := c.Host("t")
		for _, found := range [][]catalog.Finding{c.Validate(), onHost} {
			if want == "" && len(found) > 0 || want != "" && (len(found) != 1 || found[0].Rule != want) {
				t.Errorf("%s: %q, want %q", resources, fixture.Lines(found), want)
			}
		}
	}
}

func TestAnEmptyStrictIsRefused(t *testing.T) {
	dir := fixture.One(t, "  - {type: file, path: /a, content: a}")
	fixture.Write(t, filepath.Join(dir, "catalog.yaml"), "strict:\n")
	if found := fixture.Open(t, dir).Validate(); len(found) != 1 || !strings.Contains(found[0].String(), "strict: this is empty") {
		t.Errorf("%q", fixture.Lines(found))
	}
}
