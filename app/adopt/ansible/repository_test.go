package ansible

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// converted writes files, converts the playbook site.yml among them, and returns the manifests.
func converted(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		file := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, []byte(text), 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	roles, err := Convert(filepath.Join(dir, "site.yml"))
	if err != nil {
		t.Fatal(err)
	}
	var all strings.Builder
	for _, r := range roles {
		all.Write(r.YAML())
	}
	return strings.ReplaceAll(all.String(), dir+"/", "")
}

// TestARepository converts a playbook as people keep it: with playbooks that it imports, variables of groups and hosts, and roles that need
// each other. What is not the same on all hosts must not become the default of a role.
func TestARepository(t *testing.T) {
	got := converted(t, map[string]string{
		"site.yml": "- import_playbook: web.yml\n- ansible.builtin.import_playbook: db.yml\n- {import_playbook: none.yml, tags: never}\n",
		"web.yml": "- hosts: web:&prod\n  roles:\n    - {role: app, listen_port: 81, when: ansible_os_family == 'Debian'}\n    - {role: none, when: ansible_os_family == 'RedHat'}\n" +
			"  tasks:\n    - copy: {dest: /web, content: '{{ size }} {{ limit }}'}\n    - copy: {dest: /address, content: '{{ address }}'}\n",
		"db.yml": "- hosts: db\n  become: true\n  become_user: postgres\n  tasks:\n    - copy: {dest: /db, content: '{{ size }}'}\n    - {copy: {dest: /root, content: x}, become_user: root}\n" +
			"    - {command: initdb, args: {creates: /srv/db}}\n    - {include_role: {name: base}, become_user: root}\n",
		"group_vars/all/main.yml":     "owner: app\nsize: 1\nlimit: 2\n",
		"group_vars/all/secrets.yml":  "$ANSIBLE_VAULT;1.1;AES256\n6162\n",
		"group_vars/web.yml":          "size: 3\n",
		"host_vars/web-1.yml":         "address: 192.0.2.1\nlimit: 2\n",
		"roles/app/defaults/main.yml": "listen_port: 80\nowner: root\naddress: 127.0.0.1\n",
		"roles/app/vars/main.yaml":    "listen_port: 82\n",
		"roles/app/meta/main.yml":     "dependencies: [base, {role: missing}]\n",
		"roles/app/tasks/main.yaml": "- copy: {dest: /app, content: '{{ listen_port }}', owner: '{{ owner }}'}\n" +
			"- copy: {dest: /listen, content: '{{ address }}'}\n",
		"roles/base/tasks/main.yml": "- apt: name=curl\n",
	})
	const want = `role: base
version: 1
resources:
  - {type: package, name: curl}
role: app
version: 1
requires: [base]
resources:
  # Not converted: the role in line 1
  # the directory of missing was not found beside the playbook or in roles_path. Try adopt --run.
  - {type: file, path: /app, content: "81", owner: app, mode: keep, group: keep}
  # Not converted (tasks/main.yaml:2): copy
  # the variable address is not the same on all hosts, as host_vars/web-1.yml says. Try adopt --run.
role: web
version: 1
description: What the playbook web.yml sets up itself.
resources:
  # Not converted: some variables
  # group_vars/all/secrets.yml is encrypted with ansible-vault. Try adopt --run.
  - {type: file, path: /web, content: 3 2, mode: keep, owner: keep, group: keep}
  # Not converted (web.yml:7): copy
  # the variable address is not the same on all hosts, as host_vars/web-1.yml says. Try adopt --run.
role: db
version: 1
description: What the playbook db.yml sets up itself.
requires: [base]
resources:
  # Not converted: some variables
  # group_vars/all/secrets.yml is encrypted with ansible-vault. Try adopt --run.
  # Not converted (db.yml:5): copy
  # it uses become_user. Try adopt --run.
  - {type: file, path: /root, content: x, mode: keep, owner: keep, group: keep}
  - {type: command, id: 'command:initdb', run: [initdb], creates: /srv/db, user: postgres}
  # Not converted (db.yml:8): include_role
  # its place in the order: gyrum applies the role base before the resources above. Try adopt --run.
role: site
version: 1
resources:
  # Not converted: the playbook none.yml, which line 3 imports
  # it runs only if somebody asks for one of its tags. Try adopt --run.
  []
`
	if got != want {
		t.Errorf("the manifests are\n%s", got)
	}
}

// TestTasksAsPeopleWriteThem converts tasks whose meaning is easily lost in part.
func TestTasksAsPeopleWriteThem(t *testing.T) {
	got := converted(t, map[string]string{
		"files/key.pub": "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIFZ1c2luZ2FuZXhhbXBsZWtleWZvcnRlc3Q ann@laptop\n",
		"files/run.sh":  "date\n",
		"site.yml": `- hosts: all
  vars: {motd: hello, people: [ann], sites: [{name: a}], states: {eve: absent}}
  tasks:
    - {systemd: {name: web, enabled: yes}}
    - {copy: {dest: /etc/motd, content: "{{ motd }}\n"}}
    - {file: {path: /etc/motd, mode: "u=rw,go="}, notify: reload systemd}
    - {lineinfile: {path: /etc/motd, line: more}}
    - {service: {name: web, state: stopped}}
    - {service: {name: web, state: started}}
    - {package: {name: tree, state: absent}}
    - {package: {name: tree}, notify: restart cache}
    - {command: "get http://h/?a=1&b=2", args: {creates: /srv/get}}
    - {command: "sh -c 'a; b'", args: {creates: /srv/b}}
    - {command: "echo 'a' *", args: {creates: /srv/c}}
    - {copy: {src: run.sh, dest: /usr/bin, force: no}}
    - {authorized_key: {user: ann, key: "{{ lookup('file', 'key.pub') }}"}}
    - {group: {name: "{{ item }}"}, with_items: ["{{ people }}", bob]}
    - {user: {name: "{{ item.key }}", state: "{{ item.value }}", shell: /bin/sh, append: yes}, loop: "{{ states | dict2items }}"}
    - {copy: {dest: "/{{ item.key }}", content: "{{ item.value | comment }}\n"}, with_dict: "{{ states }}"}
    - {file: {path: "/srv/{{ site.name }}", state: directory}, loop: "{{ sites }}", loop_control: {loop_var: site, label: x}}
    - {lineinfile: {path: /etc/x, line: "db_password=hunter2hunter2"}}
    - {cron: {name: dump, cron_file: dump, special_time: daily, job: "dump --password=hunter2hunter2"}}
    - block: [{copy: {dest: /tried, content: x}}]
      rescue: [{copy: {dest: /failed, content: x}}]
      always: [{copy: {dest: /always, content: x}}]
  handlers:
    - {name: reload systemd, systemd: daemon_reload=yes}
    - {name: restart cache, service: name=cache state=restarted}
`})
	const want = `role: site
version: 1
description: What the playbook site.yml sets up itself.
resources:
  - type: file
    path: /etc/motd
    content: |
      hello
    mode: "0600"
    owner: keep
    group: keep
  # Not converted (site.yml:7): lineinfile
  # /etc/motd is declared whole above; write the line there. Try adopt --run.
  - {type: systemd_unit, name: web.service, enabled: true, state: started}
  - {type: package, name: tree}
  - {type: command, id: 'command:get-http-h-a-1-b-2', run: [get, 'http://h/?a=1&b=2'], creates: /srv/get}
  - {type: command, id: 'command:sh-c-a-b', run: [sh, -c, a; b], creates: /srv/b}
  - {type: command, id: 'command:echo-a', run: [echo, a, '*'], creates: /srv/c}
  - type: file
    path: /usr/bin/run.sh
    content: |
      date
    once: true
    mode: keep
    owner: keep
    group: keep
  - type: ssh_key
    user: ann
    name: ann-laptop
    key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIFZ1c2luZ2FuZXhhbXBsZWtleWZvcnRlc3Q ann@laptop
  - {type: group, name: ann}
  - {type: group, name: bob}
  - {type: user, name: eve, state: absent}
  - type: file
    path: /eve
    content: |
      #
      # absent
      #
    mode: keep
    owner: keep
    group: keep
  - {type: directory, path: /srv/a, mode: keep, owner: keep, group: keep}
  # Not converted (site.yml:21): lineinfile
  # its text seems to have a secret; declare a file whose content is a secret_ref. Try adopt --run.
  # Not converted (site.yml:22): cron
  # its text seems to have a secret; declare a file whose content is a secret_ref. Try adopt --run.
  - {type: file, path: /tried, content: x, mode: keep, owner: keep, group: keep}
  # Not converted (site.yml:24): the tasks under rescue
  # they run only after a failure. Try adopt --run.
  - {type: file, path: /always, content: x, mode: keep, owner: keep, group: keep}
  - {type: systemd_unit, name: cache.service, state: started, restart_on: ['package:tree']}
`
	if got != want {
		t.Errorf("the manifest is\n%s", got)
	}
}

// TestValuesFromEverywhere converts playbooks in a folder of their repository. Where another place sets a value, that of a default is wrong.
func TestValuesFromEverywhere(t *testing.T) {
	got := converted(t, map[string]string{
		"site.yml": "- {import_playbook: playbooks/none.yml, when: ansible_os_family == 'RedHat'}\n- {import_playbook: gone.yml}\n" +
			"- {import_playbook: playbooks/web.yml, vars: {port: 81}}\n",
		"ansible.cfg":                   "",
		"playbooks/none.yml":            "- {hosts: all, tasks: [{copy: {dest: /none, content: x}}]}\n",
		"playbooks/web.yml":             "- {hosts: web, vars: {port: 80}, vars_files: [own.yml], roles: [app]}\n",
		"playbooks/own.yml":             "own: 4\n",
		"hosts":                         "[web]\nweb-1 limit=9\n[web:vars]\nsize = 2\n[db:vars]\nzone = a\n[all:vars]\nowner=app\n",
		"inventory/more.yml":            "all: {children: {db: {hosts: {db-1: {disk: 1}}}}}\n",
		"group_vars/web.yml":            "limit: 8\n",
		"roles/app/defaults/main/a.yml": "port: 1\nsize: 1\nown: 1\nname: app\nowner: root\nlimit: 1\nzone: 1\ndisk: 1\n",
		"roles/app/meta/main.yml":       "dependencies: [{role: part, at: 1}, {role: part, at: 2}]\n",
		"roles/app/tasks/main.yml": "- copy: {dest: /app, content: '{{ port }} {{ size }} {{ own }}', owner: '{{ owner }}'}\n- include_role: {name: inner}\n" +
			"- copy: {dest: /1, content: '{{ limit }}'}\n- copy: {dest: /2, content: '{{ zone }}'}\n- copy: {dest: /3, content: '{{ disk }}'}\n",
		"roles/part/tasks/main.yml":     "- template: {src: at, dest: /at}\n",
		"roles/part/templates/at":       strings.Repeat("{{ at }}\n", 5),
		"roles/inner/defaults/main.yml": "name: inner\n",
		"roles/inner/tasks/main.yml":    "- copy: {dest: /inner, content: '{{ name }}'}\n",
	})
	const want = `role: site
version: 1
resources:
  # Not converted: the playbook gone.yml, which line 2 imports
  # stat gone.yml: no such file or directory. Try adopt --run.
  []
role: part
version: 1
resources:
  - {type: file, path: /at, source: at, mode: keep, owner: keep, group: keep}
role: part-2
version: 1
resources:
  - {type: file, path: /at, source: at, mode: keep, owner: keep, group: keep}
role: inner
version: 1
resources:
  - {type: file, path: /inner, content: inner, mode: keep, owner: keep, group: keep}
role: app
version: 1
requires: [part, part-2, inner]
resources:
  - {type: file, path: /app, content: 81 2 4, owner: app, mode: keep, group: keep}
  # Not converted (tasks/main.yml:2): include_role
  # its place in the order: gyrum applies the role inner before the resources above. Try adopt --run.
  # Not converted (tasks/main.yml:3): copy
  # the variable limit is not the same on all hosts, as ../hosts says. Try adopt --run.
  # Not converted (tasks/main.yml:4): copy
  # the variable zone is not the same on all hosts, as ../hosts says. Try adopt --run.
  # Not converted (tasks/main.yml:5): copy
  # the variable disk is not the same on all hosts, as ../inventory/more.yml says. Try adopt --run.
`
	if got != want {
		t.Errorf("the manifests are\n%s", got)
	}
}

// TestSeveralTasksForOneThing converts tasks that meet. The host ends as the last one says, and every handler that waits hears of its resources.
func TestSeveralTasksForOneThing(t *testing.T) {
	got := converted(t, map[string]string{"site.yml": `- hosts: all
  tasks:
    - {command: "openssl genrsa -out /etc/ssl/private/a-very-long-folder/{{ item }}", args: {creates: "{{ item }}", chdir: /srv}, loop: [a, b]}
    - {copy: {dest: /touched, content: hello}}
    - {file: {path: /touched, state: touch, mode: "0600"}}
    - {file: {path: /filled, state: touch}}
    - {copy: {dest: /filled, content: hello}, notify: "restart {{ nothing }}"}
    - {copy: {dest: /opened, content: hello, mode: "0600", owner: app}, notify: topic}
    - {copy: {dest: /opened, content: bye, mode: "0644", owner: root}, notify: chain}
    - {lineinfile: {path: /opened, line: x}, notify: restart a}
    - {lineinfile: {path: /etc/x, regexp: "^Root", line: "Root yes"}}
    - {lineinfile: {path: /etc/x, regexp: "^Root", line: "Root no"}}
    - {lineinfile: {path: /etc/x, line: "a\nb"}}
    - {file: {path: /gone, state: directory}}
    - {file: {path: /gone, state: absent}}
    - {file: {path: /closed, state: directory}}
    - {file: {path: /closed, mode: "0700"}}
    - {cron: {name: "{{ item }}", cron_file: jobs, special_time: daily, job: "{{ item }}"}, loop: [a, b]}
    - {authorized_key: {user: ann, key: "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIFZ1c2luZ2FuZXhhbXBsZWtleWZvcnRlc3{{ item }}"}, loop: [Q, R]}
    - {user: {name: Bob}}
    - {systemd: {name: old, enabled: no}}
    - {systemd: {name: old, masked: yes}, notify: restart a}
  handlers:
    - {name: restart a, service: name=a state=restarted}
    - {name: restart b, listen: topic, service: name=b state=restarted}
    - {name: restart c, listen: topic, service: name=c state=restarted}
    - {name: chain, systemd: daemon_reload=yes, notify: restart a}
`})
	const want = `role: site
version: 1
description: What the playbook site.yml sets up itself.
resources:
  - type: command
    id: command:openssl-genrsa-out-etc-ssl-private-a-very-long-fol
    run:
      - openssl
      - genrsa
      - -out
      - /etc/ssl/private/a-very-long-folder/a
    creates: /srv/a
    cwd: /srv
  - type: command
    id: command:openssl-genrsa-out-etc-ssl-private-a-very-long-fol-2
    run:
      - openssl
      - genrsa
      - -out
      - /etc/ssl/private/a-very-long-folder/b
    creates: /srv/b
    cwd: /srv
  - {type: file, path: /touched, content: hello, mode: "0600", owner: keep, group: keep}
  - {type: file, path: /filled, content: hello, mode: keep, owner: keep, group: keep}
  # Not converted (site.yml:7): copy
  # converted except for notify: the variable nothing is not known. Try adopt --run.
  - {type: file, path: /opened, content: bye, group: keep}
  # Not converted (site.yml:10): lineinfile
  # /opened is declared whole above; write the line there. Try adopt --run.
  # Not converted (site.yml:11): lineinfile
  # converted except for the choice among several matches: Ansible replaces the last one, gyrum blocks; check that at most one line matches. Try adopt --run.
  - {type: line, path: /etc/x, key: root-no, line: Root no, match: ^Root}
  # Not converted (site.yml:12): lineinfile
  # converted except for the choice among several matches: Ansible replaces the last one, gyrum blocks; check that at most one line matches. Try adopt --run.
  # Not converted (site.yml:13): lineinfile
  # it has several lines; declare them as a block. Try adopt --run.
  # Not converted: the removal of /gone
  # another task writes there. Try adopt --run.
  - {type: directory, path: /closed, mode: "0700", owner: keep, group: keep}
  # Not converted (site.yml:18): cron
  # converted except for the name: Ansible replaces an older job of the same name; gyrum only adds this line. Try adopt --run.
  - {type: line, path: /etc/cron.d/jobs, key: a, line: '@daily root a', create: "0644"}
  - {type: line, path: /etc/cron.d/jobs, key: b, line: '@daily root b', create: "0644"}
  - type: ssh_key
    user: ann
    name: key-1
    key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIFZ1c2luZ2FuZXhhbXBsZWtleWZvcnRlc3Q
  - type: ssh_key
    user: ann
    name: key-1-2
    key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIFZ1c2luZ2FuZXhhbXBsZWtleWZvcnRlc3R
  # Not converted (site.yml:20): user
  # name: "Bob" is not allowed. Try adopt --run.
  - {type: systemd_unit, name: old.service, masked: true}
  - type: systemd_unit
    name: a.service
    state: started
    restart_on:
      - file:/opened
      - systemd_unit:old.service
  - {type: systemd_unit, name: b.service, state: started, restart_on: ['file:/opened']}
  - {type: systemd_unit, name: c.service, state: started, restart_on: ['file:/opened']}
`
	if got != want {
		t.Errorf("the manifest is\n%s", got)
	}
}
