package ansible

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gopkg.in/yaml.v3"
)

// useX is a task whose result shows whether the variable x was taken for undefined.
const useX = `{copy: {dest: /x, content: "{{ x | default('guess') }}"}}`

// TestUncertainTasksBecomeComments checks that nothing is declared for tasks whose result only a run can tell.
func TestUncertainTasksBecomeComments(t *testing.T) {
	const maybe = "when: ansible_hostname == 'a'"
	for _, c := range [][2]string{
		{"{stat: {path: /a}, register: x}, " + useX, "x is known only at run time"},
		{"{command: a, register: x, when: false}, {apt: name=aa, when: x is defined}", "x is known only at run time"},
		{`{stat: {path: /a}, register: r}, {apt: "name={{ item }}", loop: "{{ r.lines | default([]) }}"}`, "r is known only"},
		{"{apt: name=aa, when: inventory_hostname is defined}", "inventory_hostname is known only"},
		{"{apt: name=aa, when: ansible_facts.lsb is not defined}", "ansible_facts.lsb is known only"},
		{"{package_facts: }, {apt: name=aa, when: packages is defined}", "packages is known only"},
		{"{block: [{set_fact: x=1}], " + maybe + "}, " + useX, "x may be set"},
		{"{include_tasks: set.yml, " + maybe + "}, " + useX, "x may be set at set.yml"},
		{"{include_role: {name: r, tasks_from: other}}, " + useX, "x may be set at tasks/other.yml"},
		{"{include_role: {name: missing}}, " + useX, "missing may set it"},
		{"{include_vars: vault}, " + useX, "x is not known"},
		{"{include_vars: {dir: more}}, " + useX, "x is not known"},
		{"{set_fact: x=1, run_once: true}, " + useX, "x may be set"},
		{"{set_fact: x=no}, " + useX, "only some versions"},
		{`{apt: name=aa, when: v == 1, vars: {v: "{{ 1 }}"}}`, "depends on Ansible's version"},
		{`{file: {path: /a, mode: "{{ item.mode }}"}, loop: [{mode: 0644}]}`, "quote it"},
		{`{copy: {dest: /a, content: "{'a':{{ 1 }} }"}}`, "may reformat"},
		{`{copy: {dest: /a, content: "{{ lookup() }}"}}`, "lookup() is supported only"},
		{"{copy: {dest: /a, src: vault}}", "encrypted"},
		{"{meta: end_host}, {apt: name=aa}", "may end"},
		{"{block: [{meta: end_play}], " + maybe + "}, {apt: name=aa}", "may end"},
		{"{assert: {that: [1 == 2]}}, {apt: name=aa}", "fails at"},
		{"{command: flush creates=/etc/fw}, {template: src=missing dest=/etc/fw}", "another task creates"},
		{"{command: a creates=/a removes=/b}", "both creates and removes"},
		{"{command: a stdin=b creates=/a}", "option stdin"},
		{"{command: a $HOME creates=/a}", "list of words"},
		{"{command: a creates=/a, become_user: ann}", "without become"},
		{"{file: path=/var/log state=absent}", "the system needs"},
		{"{file: path=/srv/a state=absent}, {git: dest=/srv/a/b}", "another task writes"},
		{"{cron: name=a cron_file=b state=absent}", "one job"},
		{"{apt_repository: {repo: deb a b, filename: c, state: absent}}", "one entry"},
		{"{blockinfile: path=/a state=absent}", "markers"},
		{"{user: name=a state=absent remove=y}", "option remove"},
		{"{user: {name: a, password: ''}}", "option password"},
		{"{group: name=a system=maybe}", "not a boolean"},
		{"{apt: name=aa dpkg_options=force-confnew}", "option dpkg_options"},
		{"{apt: name=aa, check_mode: true}", "uses check_mode"},
		{"{apt: name=aa, become: false}", "login user"},
		{"{block: [{apt: name=aa}], module_defaults: {}}", "uses module_defaults"},
		{"{acme.tools.apt: name=aa}", "module acme.tools.apt"},
		{"{environment: {}, pip: name=aa}", "module pip"},
		{`{lineinfile: {path: /a, regexp: '\s+$', state: absent}}`, "the line feed"},
		{"{git: dest=/a}", "type git"},
		{"{community.general.ini_file: path=/a}", "a setting"},
		{"{community.general.ufw: rule=allow}", "ufw_rule"},
		{"{community.postgresql.postgresql_db: name=a}", "postgres_database"},
		{"{postgresql_user: name=a}", "postgres_role"},
		{"{sysctl: name=a.b value=1 sysctl_file=/a}", "type sysctl"},
		{`{copy: {dest: /a, content: "a{{ '3x' | int }}"}}`, "only for decimal integers"},
	} {
		got := converted(t, map[string]string{"site.yml": "- {hosts: all, tasks: [" + c[0] + "]}", "set.yml": "- set_fact: x=1",
			"roles/r/tasks/other.yml": "- set_fact: x=1", "vault": "$ANSIBLE_VAULT;1.1;AES256\n61\n"})
		if strings.Contains(got, "type:") || !strings.Contains(got, c[1]) || !strings.Contains(got, "--run") {
			t.Errorf("%s: want only comments with %q, got\n%s", c[0], c[1], got)
		}
	}
}

// TestPlayDetails covers results that the comparison with Ansible on real hosts does not.
func TestPlayDetails(t *testing.T) {
	const notifies = "tasks: [{apt: name=aa, notify: h}], "
	for _, c := range [][2]string{
		{"tasks: [{sysctl: {name: net.ipv4.ip_forward, value: yes}}]", "ip_forward=1\n"},
		{"tasks: [{apt: name=aa, notify: h}, {meta: flush_handlers}], handlers: [{name: h, command: a}]", "runs the notified handlers here"},
		{`tasks: [{lineinfile: {path: /etc/shells, regexp: '^/bin/sh$', line: /bin/bash}}]`, "several matches"},
		{"tasks: [{apt: name=aa install_recommends=no}]", "recommends: false"},
		{"tasks: [{lineinfile: path=/a line=b insertafter=c}]", "except for the fallback of insertafter"},
		{"tasks: [{user: name=svc system=yes}]", "except for the default home"},
		{"tasks: [{apt: name=aa, when: true or ansible_hostname == 'a'}]", "name: aa"},
		{"tasks: [{include_tasks: {file: a.yml, apply: {tags: a}}}]", "name: aa"},
		{"tasks: [{apt: name=aa, notify: h, changed_when: true}]", "uses changed_when"},
		{notifies + "handlers: [{name: h, service: name=a state=restarted, when: ansible_hostname}]", "condition cannot be evaluated"},
		{notifies + "handlers: [{name: h, systemd: name=a state=restarted scope=user}]", "option scope"},
		{notifies + "handlers: [{name: h, command: a}, {name: h, command: b}]", "several handlers"},
		{notifies + `vars: {u: a}, post_tasks: [{set_fact: u=b}], handlers: [{name: h, service: "name={{ u }} state=restarted"}]`, "a.service"},
		{"vars: {x: 1}, vars_files: ['{{ ansible_hostname }}.yml'], tasks: [" + useX + "]", "x is not known"},
		{"vars_prompt: [{name: x}], tasks: [" + useX + "]", "x is known only"},
		{"tasks: [{file: path=/a state=directory mode=2775}, {copy: dest=/a/b content=c}]", "setgid"},
		{"tasks: [{get_url: 'url=https://example.org/a dest=/a mode=0600 checksum=sha256:" + strings.Repeat("a", 64) + "'}]", "omitted mode, owner or group"},
		{"environment: {A: b}", "uses environment"},
		{"roles: [{role: r, port: 81}]", "uses port"},
		{"roles: [r]}\n- {hosts: localhost, tasks: [{apt: name=bb}]", "control node"},
	} {
		got := converted(t, map[string]string{"site.yml": "- {hosts: all, " + c[0] + "}", "a.yml": "- apt: name=aa", "roles/r/tasks/main.yml": ""})
		if !strings.Contains(got, c[1]) {
			t.Errorf("%s: want %q, got\n%s", c[0], c[1], got)
		}
	}
}

func TestInventories(t *testing.T) {
	for _, c := range []struct {
		want  string
		files map[string]string
	}{
		{"content: set", map[string]string{"ansible.cfg": "[defaults]\ninventory = prod.yml", "prod.yml": "all: {vars: {x: set}}"}},
		{"no such file", map[string]string{"ansible.cfg": "[defaults]\ninventory = prod.yml"}},
		{"sets hash_behaviour", map[string]string{"ansible.cfg": "[defaults]\nhash_behaviour: merge"}},
		{"not the same", map[string]string{"prod.yml": "all: {vars: {x: set}}"}},
		{"inventory.yml: yaml", map[string]string{"inventory.yml": "all: {vars: ["}},
		{"hosts: yaml", map[string]string{"hosts": "all:\n  vars: ["}},
		{"not a static", map[string]string{"inventory/cloud.yml": "plugin: aws_ec2"}},
		{"not a static", map[string]string{"inventory.py": "#!/usr/bin/python3"}},
		{"hosts:2", map[string]string{"hosts": "[all:vars]\nx"}},
		{"Python literal", map[string]string{"hosts": "[all:vars]\nx=80,443"}},
		{"content: 10.0.0.1", map[string]string{"hosts": "[all:vars]\nx=10.0.0.1"}},
		{"not the same", map[string]string{"hosts": "[web]\na\n[db]\na", "group_vars/web": "x: 1", "group_vars/db.json": `{"x": 2}`}},
		{"expand too far", map[string]string{"group_vars/all": "a: &a [*a, *a]"}},
	} {
		c.files["site.yml"] = "- {hosts: web, tasks: [" + useX + "]}"
		if got := converted(t, c.files); !strings.Contains(got, c.want) || strings.Contains(got, "guess") {
			t.Errorf("%q: want %q, got\n%s", c.files, c.want, got)
		}
	}
}

// FuzzRepository checks that any playbook, inventory and configuration give an error or well-formed manifests.
func FuzzRepository(f *testing.F) {
	f.Add("- {hosts: web, tasks: [&a {copy: dest=/a content='b c', notify: h}, {<<: *a, loop: [1]}, "+useX+"], handlers: [{name: h, command: a}]}",
		"[web]\na x=1\n[all:vars]\nx='a' # b", "[defaults]\nbecome = yes")
	f.Fuzz(func(t *testing.T, playbook, hosts, config string) {
		dir := t.TempDir()
		for name, text := range map[string]string{"site.yml": playbook, "hosts": hosts, "ansible.cfg": config} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		roles, _ := Convert(filepath.Join(dir, "site.yml"))
		for _, r := range roles {
			if err := yaml.Unmarshal(r.YAML(), new(any)); err != nil {
				t.Errorf("%v:\n%s", err, r.YAML())
			}
		}
	})
}
