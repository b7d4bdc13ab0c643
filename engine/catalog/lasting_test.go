package catalog_test

import (
	"strings"
	"testing"
	"time"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/testdata/fixture"
)

// A declaration without effect is a warning in the host's plan, also in a strict catalog and in the part that the host is sent.
func TestPlansWarnOfDeclarationsWithoutEffect(t *testing.T) {
	const values = "values: {a: x}\n"
	for _, c := range []struct{ head, resources, record, want string }{
		{"", `- {type: file, path: /etc/cron.d/backup.cron, content: "x\n"}`, "", "skipped-file: cron skips a file with this name"},
		{values, `- {type: file, path: "/etc/sudoers.d/${value:a}.conf", content: "x\n"}`, "", "skipped-file: sudo skips"},
		{values, "# lint:allow skipped-file\n" + `- {type: file, path: /etc/cron.daily/a, content: "x\n"}`, "", ""},
		{"", `- {type: file, path: /etc/systemd/journald.conf.d/size, content: "x\n"}`, "", "skipped-file: the program that reads"},
		{"", `- {type: file, path: /etc/cron.d/backup.cron, state: absent}`, "", ""},
		{"", `- {type: file, path: /usr/local/bin/a, content: "#!/bin/sh\n"}`, "", "file-mode: nobody can run"},
		{"", `- {type: cron_job, name: a, schedule: "0 0 */45 * *", command: a}`, "", "cron-step: */45 matches only"},
		{"", `- {type: cron_job, name: a, schedule: "@daily", command: "a $(date +%F)"}`, "", ""},
		{"", `- {type: file, path: /etc/cron.d/a, content: "@daily root a\n* 22-9 * * * root a\n"}`, "",
			"job-blocked: in line 2, 22-9 matches no hour"},
		{"", `- {type: file, path: /etc/cron.d/a, content: "@daily root a\r\n@daily root b\r\n"}`, "",
			"job-blocked: in line 1, cron takes the carriage"},
		{"", `- {type: line, path: /etc/crontab, key: a, line: "@daily root a $(date +%F)"}`, "",
			"job-blocked: cron ends the command"},
		{"", "# lint:allow job-ignored\n" + `- {type: file, path: /etc/cron.d/a, content: "0 0 30 2 * root a\n"}`, "", ""},
		{"", `- {type: file, path: /etc/cron.d/a, content: "0 0 30 2 * root a\n"}`, "", "job-ignored: the month never"},
		{"", `- {type: file, path: /etc/cron.d/a.dpkg-old, content: "x\n"}`, "", "effect-uncertain: cron skips"},
		{"", `- {type: file, path: /etc/cron.d/a.cron, mode: "0600"}`, "", "effect-uncertain: cron skips"},
		{"", `- {type: symlink, path: /etc/cron.d/a.cron, target: /srv/a}`, "", "skipped-file: cron skips"},
		{"", `- {type: file, path: /a, content: "${host:name}"}`, "", "placeholder: ${host:name} stays literal"},
		{"", `- {type: file, path: /a, content: "${host:localhost}"}`, "", "effect-uncertain: ${host:localhost} stays"},
		{"", `- {type: file, path: /a, content: "#!/bin/sh\nvalue=ab n=1\necho ${value:n}"}`, "",
			"effect-uncertain: ${value:n}"},
		{"", `- {type: file, path: /a, content: "{{ title }}"}`, "", "effect-uncertain: gyrum does not fill in"},
		{"", `- {type: file, path: /a, content: "${value:a}"}`, "", "placeholder: ${value:a} stays literal"},
		{"", `- {type: file, path: /a, source: a}`, "", "placeholder: {{.values.port}} stays literal text in host-roles/r/files/a"},
		{values, `- {type: file, path: /a, content: "$${value:a}"}`, "", ""},
		{values, "- {type: group, name: a}\n- {type: group, name: b, when: {host:labels.stage: prod}}", "", "wrong-value: host-roles/r.yaml:6: when: no host has the label stage"},
		{"", "- {type: group, name: a}", "values: {other: {a: y}}\n", "wrong-value: hosts/t.yaml:3: values.other: the host does not have the role other"},
	} {
		whole := fixture.Plan(t, fixture.NewCatalog(t, map[string]string{
			"host-roles/r/files/a":  "port {{.values.port}}\n",
			"catalog.yaml":          "strict: true\n",
			"hosts/t.yaml":          "name: t\nroles: [r]\n" + c.record,
			"host-roles/r.yaml":     "role: r\nversion: 1\n" + c.head + "resources:\n" + c.resources + "\n",
			"host-roles/other.yaml": "role: other\nversion: 1\n" + values + "resources: []\n",
		}))
		files, err := whole.Alone(time.Now(), nil)
		if err != nil {
			t.Fatal(err)
		}
		texts := map[string]string{}
		for name, raw := range files {
			texts[name] = string(raw)
		}
		for _, p := range []*catalog.HostPlan{whole, fixture.Plan(t, fixture.NewCatalog(t, texts))} {
			var got []string
			for _, r := range p.Resources {
				for _, f := range p.Pitfalls(r.ID) {
					got = append(got, f.Reason().Code+": "+f.Message)
				}
			}
			if len(got) != min(1, len(c.want)) || !strings.HasPrefix(strings.Join(got, ""), c.want) {
				t.Errorf("%s: got %q, want %q", c.resources, got, c.want)
			}
		}
	}
}

func TestAHostLearnsWhichFilesMayBeSkipped(t *testing.T) {
	p := fixture.Plan(t, fixture.NewCatalog(t, map[string]string{
		"hosts/t.yaml": "name: t\nroles: [r]\n",
		"host-roles/r.yaml": "role: r\nversion: 1\nresources:\n# lint:allow skipped-file\n" +
			"- {type: file, path: /etc/nginx/conf.d/a, content: x}\n" +
			"- {type: file, path: /etc/nginx/conf.d/b, content: x}\n",
	}))
	for _, what := range []string{"the catalog", "its part", "the part of that"} {
		if !p.AllowsSkipping(&p.Resources[0]) || p.AllowsSkipping(&p.Resources[1]) {
			t.Errorf("%s does not allow only the first file", what)
		}

		files, err := p.Alone(time.Now(), nil)
		if err != nil {
			t.Fatal(err)
		}
		texts := map[string]string{}
		for name, raw := range files {
			texts[name] = string(raw)
		}
		p = fixture.Plan(t, fixture.NewCatalog(t, texts))
	}
}

func TestAModeAndAnACLMustAgree(t *testing.T) {
	const file, tree = `- {type: file, path: /srv/a/b, content: x, mode: "0600"}`, `- {type: directory, path: /srv/a, recursive: true, file_mode: "0600"`
	for _, c := range []struct{ owner, entries, want string }{
		{file, `"user:ann:r--", "mask::r--"`, `write mode: "0640"`},
		{file, `"group::rw"`, `write mode: "0660"`},
		{file, `"user:ann:r--", "mask::---"`, ""},
		{file, `"user:ann:r--", "group::r--"`, ""},
		{`- {type: directory, path: /srv/a/b}`, `"user:ann:rwx", "mask::rwx"`, `write mode: "0775"`},
		{`- {type: directory, path: /srv/a/b, mode: keep}`, `"user:ann:rwx", "mask::rwx"`, ""},
		{`- {type: file, path: /srv/a/b, state: absent}`, `"user:ann:r--"`, "declared absent"},
		{tree + `, directory_mode: "0700"}`, `"user:ann:r--", "mask::r--"`, `write file_mode: "0640"`},
		{tree + "}", `"user:ann:r-x", "mask::r-x"`, ""},
	} {
		opened := fixture.Open(t, fixture.One(t, c.owner+"\n- {type: acl, path: /srv/a/b, entries: ["+c.entries+"]}\n"))
		got := strings.Join(fixture.Lines(opened.Validate()), "\n")
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s with %s: got %q, want %q", c.owner, c.entries, got, c.want)
		}
	}
}
