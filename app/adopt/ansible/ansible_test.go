package ansible

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gyrum.ai/app/discover"
	"gyrum.ai/internal/system/machine"
)

// TestConvert compares the manifests of a playbook with testdata/manifests.yaml, in which every task that is not certain is a comment.
func TestConvert(t *testing.T) {
	roles, err := Convert("testdata/site.yml")
	if err != nil {
		t.Fatal(err)
	}
	var got strings.Builder
	for _, r := range roles {
		got.Write(r.YAML())
		for path, value := range r.Secrets {
			if len(value) > 0 {
				t.Errorf("the value of %s is kept", path)
			}
		}
	}
	want, err := os.ReadFile("testdata/manifests.yaml")
	if err != nil || got.String() != string(want) {
		t.Errorf("%v, the manifests are\n%s", err, got.String())
	}
}

func TestExpressions(t *testing.T) {
	vars := variables{"a": "x", "n": int64(3), "yes": true, "list": []any{"p", "q"}, "m": mapping{{"k", "{{ a }}y"}}, "loop": "{{ loop }}"}
	for text, want := range map[string]string{
		"{{ a }}":                        "x",
		"{{ m.k }}-{{ m['k'] }}":         "xy-xy",
		"{{ none_such | default('d') }}": "d",
		"{{ list | join(', ') }}":        "p, q",
		"{{ a ~ n }}":                    "x3",
		"{{ '/a/b' | dirname | upper }}": "/A",
		"{{ yes }}":                      "True",
		"{% if n == 3 and not a == 'y' %}in{% else %}out{% endif %}":     "in",
		"{% if b is defined or 'z' in list %}in{% else %}out{% endif %}": "out",
		"{{ none_such }} ":       "error",
		"{{ a.split(1) }}":       "error",
		"{{ a | shuffle }}":      "error",
		"{{ loop }}":             "error",
		"{{ a":                   "{{ a",
		"{{ ( }}":                "error",
		"{% if x %}":             "error",
		"{%- if a %}{% endif %}": "error",
		"{{ " + strings.Repeat("(", 10_000) + " }}": "error",
	} {
		got, err := vars.resolve(text, 0)
		if _, missing := got.(undefined); err != nil || missing {
			got = "error"
		}
		if printed, _ := textOf(got); printed != want {
			t.Errorf("%.50s becomes %q, want %q", text, printed, want)
		}
	}
}

func TestMoreExpressions(t *testing.T) {
	vars := variables{"v": "12.4", "n": int64(3), "m": mapping{{"b", "x"}, {"a", true}}, "list": []any{"p"}}
	for text, want := range map[string]string{
		"{{ 'old' if n < 3 else 'new' }}":                               "new",
		"{{ v.split('.')[0] }}":                                         "12",
		"{{ m.keys() | join(' ') }}":                                    "b a",
		"{{ m | to_nice_json }}":                                        "{\n    \"a\": true,\n    \"b\": \"x\"\n}",
		"{{ v is version('12.10', '<') }}":                              "True",
		"{{ v is match('2') or v is search('4$') }}":                    "True",
		"{% if list | length > 0 and (m | length) >= 2 %}in{% endif %}": "in",
		"{{ '' or v }}{{ v and 'y' }}{{ '' and v }}{{ n or unknown }}":  "12.4y3",
		"{{ unknown or 'x' }}":                                          "error",
		"{{ unknown or true }}{{ unknown and false }}":                  "TrueFalse",
		"{{ n == 3.0 }}{{ 3.0 in [n] }}{{ n == '3' }}":                  "TrueTrueFalse",
		"{{ 'a' if unknown else 'b' }}":                                 "error",
		"{{ unknown > 3 }}":                                             "error",
		"{{ v > 3 }}":                                                   "error",
		"{{ [unknown] | to_nice_json }}":                                "error",
		"{{ lookup('env', 'HOME') }}":                                   "error",
		"{{ v is version('12.x', '<') }}":                               "error",
	} {
		got, err := vars.resolve(text, 0)
		if _, missing := got.(undefined); err != nil || missing {
			got = "error"
		}
		if printed, _ := textOf(got); printed != want {
			t.Errorf("%s becomes %q, want %q", text, printed, want)
		}
	}
}

// convertAlone converts a role that uses no other one, for Debian 12.
func convertAlone(dir string) (*discover.Role, error) {
	roles, err := convert(dir, machine.Release{ID: "debian", Version: "12"})
	if err != nil {
		return nil, err
	}
	return roles[0], nil
}

// TestVariablesOfTheRelease converts a role that chooses its variables by the release, as widely used ones do.
func TestVariablesOfTheRelease(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "ansible-role-db")
	for name, text := range map[string]string{
		"defaults/main.yml":  "daemon: db\nport: 1\n",
		"vars/Debian-12.yml": "_package: db-15\ndaemon: db@15\n",
		"vars/other.yml":     "port: 2\n",
		"tasks/main.yml": "- include_tasks: variables.yml\n" +
			"- apt: name={{ package }} state={{ 'present' if true else 'absent' }}\n" +
			"- {service: {name: '{{ daemon }}', state: started}}\n" +
			"- {copy: {dest: /etc/port, content: '{{ port }}'}}\n" +
			"- {command: initdb, args: {creates: /srv/db}, become_user: postgres}\n" +
			"- {sysctl: {name: vm.overcommit_memory, value: 2}}\n" +
			"- {sysctl: {name: vm.swappiness, state: absent}}\n" +
			"- {authorized_key: {user: ann, key: 'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIFZ1c2luZ2FuZXhhbXBsZWtleWZvcnRlc3Q ann@laptop'}}\n" +
			"- {lineinfile: {path: /etc/db.conf, line: a = b, mode: '0640'}}\n" +
			"- {lineinfile: {path: /etc/db.conf, regexp: ^old, state: absent}}\n",
		"tasks/variables.yml": "- include_vars: \"{{ lookup('first_found', names) }}\"\n  vars: {names: {files: ['{{ ansible_distribution }}-12.yml'], paths: [vars]}}\n" +
			"- {set_fact: {package: '{{ _package }}'}, when: package is not defined}\n" +
			"- {include_vars: other.yml, when: something_unknown}\n",
	} {
		file := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	r, err := convertAlone(dir)
	if err != nil {
		t.Fatal(err)
	}
	const want = `role: ansible-role-db
version: 1
resources:
  # Not converted (tasks/variables.yml:4): include_vars
  # its condition cannot be evaluated: the variable something_unknown is not known. Try adopt --run.
  - {type: package, name: db-15}
  - {type: systemd_unit, name: db@15.service, state: started}
  # Not converted (tasks/main.yml:4): copy
  # the variable port may be set at tasks/variables.yml:4, which was not converted. Try adopt --run.
  - {type: command, id: 'command:initdb', run: [initdb], creates: /srv/db, user: postgres}
  # Not converted (tasks/main.yml:6): sysctl
  # converted except for the location: Ansible writes these settings to /etc/sysctl.conf; remove them there. The type sysctl also checks the live value. Try adopt --run.
  - type: line
    path: /etc/sysctl.d/99-zz-ansible-role-db.conf
    key: vm.overcommit_memory
    line: vm.overcommit_memory=2
    match: ^\s*vm\.overcommit_memory\s*=
    create: "0644"
  - type: systemd_unit
    name: systemd-sysctl.service
    state: started
    restart_on:
      - line:/etc/sysctl.d/99-zz-ansible-role-db.conf#*
  - type: line
    path: /etc/sysctl.conf
    key: vm.swappiness
    line: vm.swappiness=
    match: ^\s*vm\.swappiness\s*=
    state: absent
  - type: ssh_key
    user: ann
    name: ann-laptop
    key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIFZ1c2luZ2FuZXhhbXBsZWtleWZvcnRlc3Q ann@laptop
  - {type: line, path: /etc/db.conf, key: a-b, line: a = b}
  - {type: file, path: /etc/db.conf, mode: "0640"}
  - {type: line, path: /etc/db.conf, key: old, match: ^old, state: absent}
`
	if got := string(r.YAML()); got != want {
		t.Errorf("the manifest is\n%s", got)
	}
}

// TestTasksThatDeclareLess converts tasks that change less on a host than their arguments suggest.
func TestTasksThatDeclareLess(t *testing.T) {
	for task, want := range map[string]string{
		"{user: {name: www-data, groups: 'ssl-cert,adm', append: yes}}": "  # converted except for the home directory: Ansible creates it if it is missing, and its path depends on the existing account.\n" +
			"  - {type: user, name: www-data}\n  - {type: membership, user: www-data, group: ssl-cert}\n  - {type: membership, user: www-data, group: adm}\n",
		"{user: {name: ann, groups: adm, append: yes, create_home: yes}}": "  - {type: user, name: ann}\n  - {type: membership, user: ann, group: adm}\n" +
			"  - type: command\n    id: command:home-of-ann\n    run: mkhomedir_helper ann 0022 /etc/skel $(sed -n 's/^HOME_MODE//p' /etc/login.defs)\n    creates: /home/ann\n",
		"{user: {name: ann, shell: /bin/zsh, createhome: no}}": "  - {type: user, name: ann, shell: /bin/zsh}\n",
		"{user: {name: root, shell: /bin/zsh}}":                "  - {type: user, name: root, shell: /bin/zsh}\n",
		"{copy: {dest: /a, content: x}, tags: [never, debug]}": "  # it runs only if somebody asks for one of its tags.\n",
		"{copy: {dest: /a, content: x}, tags: 'never,debug'}":  "  # it runs only if somebody asks for one of its tags.\n",
		"{copy: {dest: /a, content: x}, tags: debug}":          "  - {type: file, path: /a, content: x, mode: keep, owner: keep, group: keep}\n",
		"{file: {path: /a}}":                                   "  # it only asserts that the file exists.\n",
		"{apt: {name: nginx=1.18*}}":                           "  # 1.18* is a pattern, and not the version of a package.\n",
	} {
		dir := t.TempDir()
		if err := os.Mkdir(filepath.Join(dir, "tasks"), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, "tasks", "main.yml"), []byte("- "+task+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
		r, err := convertAlone(dir)
		if err != nil {
			t.Fatal(err)
		}
		_, got, _ := strings.Cut(string(r.YAML()), "resources:\n")
		if _, reason, is := strings.Cut(got, "# Not converted"); is {
			_, got, _ = strings.Cut(reason, "\n")
		}
		if got = strings.ReplaceAll(strings.TrimSuffix(got, "  []\n"), advice, ""); got != want {
			t.Errorf("%s gives\n%s", task, got)
		}
	}
}

// TestPlays converts several plays, some of which Ansible runs only by their tags, or with a role that it runs only so.
func TestPlays(t *testing.T) {
	dir := t.TempDir()
	play := "- hosts: all\n  %s\n  roles: [%s]\n  tasks:\n    - copy: {dest: /%s, content: x}\n"
	for name, text := range map[string]string{"roles/r/tasks/main.yml": "- copy: {dest: /r, content: x}\n",
		"site.yml": fmt.Sprintf(play, "tags: [never, debug]", "r", "a") + fmt.Sprintf(play, "become: yes", "{role: r, tags: never}", "b") +
			fmt.Sprintf(play, "become: yes", "s", "c") + fmt.Sprintf(play, "become: yes", "s", "d"), "roles/s/tasks/main.yml": "- copy: {dest: /s, content: x}\n"} {
		if err := errors.Join(os.MkdirAll(filepath.Join(dir, filepath.Dir(name)), 0o755), os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	roles, err := Convert(filepath.Join(dir, "site.yml"))
	if err != nil {
		t.Fatal(err)
	}
	declared := ""
	for _, r := range roles {
		declared += r.Name
		for _, x := range r.Resources {
			if x.Type != "" {
				declared += " " + x.ID()
			}
		}
		declared += "; "
	}
	if declared != "site; site-2 file:/b; s file:/s; site-3 file:/c; site-4 file:/d; " {
		t.Errorf("the playbook declares %s", declared)
	}
}

func FuzzTemplate(f *testing.F) {
	for _, text := range []string{"{{ a }}", "{% if a == 'x' %}1{% else %}2{% endif %}", "{{ [a, 'b'] | join(',') }}", "{{ a['b'].c | default(1) }}"} {
		f.Add(text)
	}
	f.Fuzz(func(_ *testing.T, text string) {
		_, _ = variables{"a": "x", "b": "{{ a }}"}.resolve(text, 0)
	})
}
