package main

import (
	"fmt"
	"strings"
)

// tool is a program that brings a host to a policy.
type tool struct {
	name string
	// file is where its policy lies on the host, and policy returns the text.
	file   string
	policy func(w workload) string
	// check finds out what differs and changes nothing. apply changes it.
	check, apply []string
	// packages are the Debian packages that the tool needs.
	packages []string
	// files is the largest number of files that a slow tool gets.
	files int
}

// tools are all that are measured. The ratios refer to the first one.
var tools = []tool{
	{
		name: "cf-agent", file: "/etc/bench.cf", policy: cfengine, packages: []string{"cfengine3"},
		check: []string{"cf-agent", "--no-lock", "--dry-run", "--file", "/etc/bench.cf"},
		apply: []string{"cf-agent", "--no-lock", "--file", "/etc/bench.cf"},
	},
	{
		name: "gyrum", file: "/c/host-roles/t.yaml", policy: role,
		check: []string{"gyrum", "check", "--catalog", "/c", "--host", "t", "--state-dir", stateDir, "-o", "json"},
		apply: []string{"gyrum", "apply", "--auto-confirm", "--catalog", "/c", "--host", "t", "--state-dir", stateDir, "-o", "json"},
	},
	{
		name: "floor", file: "/etc/bench.floor", policy: floorPolicy,
		check: []string{"bench", "-floor", "check"},
		apply: []string{"bench", "-floor", "apply"},
	},
	{
		name: "puppet", file: "/etc/bench.pp", policy: puppet, files: 1000, packages: []string{"puppet-agent"},
		check: []string{"puppet", "apply", "--noop", "/etc/bench.pp"},
		apply: []string{"puppet", "apply", "/etc/bench.pp"},
	},
	{
		name: "ansible", file: "/etc/bench.yml", policy: ansible, files: 100,
		packages: []string{"ansible-core", "python3-apt", "python3-cffi-backend", "nginx", "curl"}, // debootstrap finds no virtual packages
		check:    []string{"ansible-playbook", "-i", "localhost,", "-c", "local", "--check", "/etc/bench.yml"},
		apply:    []string{"ansible-playbook", "-i", "localhost,", "-c", "local", "/etc/bench.yml"},
	},
}

func role(w workload) string {
	if w.tutorial {
		return tutorialRole
	}
	text := "role: t\nversion: 1\ndescription: the policy that is measured\nresources:\n" +
		each(w.files, "  - {type: file, path: /etc/many/N.conf, content: \"value N\\n\"}\n") +
		each(w.settings, "  - {type: setting, path: /etc/many/settings.ini, format: ini, section: sN, key: keyN, value: new}\n") +
		eachNamed(w.packages, "  - {type: package, name: many-N}\n") +
		eachNamed(w.units, "  - {type: systemd_unit, name: many-N.service, state: started, enabled: true}\n")
	if w.mixed {
		text += `  - {type: directory, path: /etc/many}
  - {type: symlink, path: /etc/many.link, target: /etc/many}
  - {type: package, name: bash}
  - {type: group, name: many}
  - {type: user, name: one-of-many}
  - {type: line, path: /etc/shells, key: many, line: /bin/many}
  - {type: systemd_unit, name: systemd-journald.service, state: started}
`
	}
	if w.example {
		text += `  - {type: package, name: gyrum-prober}
  - {type: directory, path: /etc/gyrum}
  - {type: file, path: /etc/gyrum/prober.yaml, content: "heartbeat_interval_seconds: 60\n", mode: "0640", group: gyrum}
  - {type: systemd_unit, name: gyrum-prober.service, state: started, enabled: true, unit_file: /lib/systemd/system/gyrum-prober.service}
`
	}
	return text
}

// cfengine returns a policy that installs all packages with one apt-get and starts all units with one systemctl. The package
// module and the service bundle of CFEngine's standard library would handle them one by one.
func cfengine(w workload) string {
	const bodies = `body common control { bundlesequence => { "install", "main" }; }
body perms pm(mode, group) { mode => "$(mode)"; owners => { "root" }; groups => { "$(group)" }; rxdirs => "false"; }
`
	const apt = `body package_method apt {
  package_changes => "bulk";
  package_list_command => "/usr/bin/dpkg -l";
  package_list_update_ifelapsed => "0";
  package_list_name_regex => "ii\s+([^\s:]+).*";
  package_list_version_regex => "ii\s+\S+\s+(\S+).*";
  package_installed_regex => "ii.*";
  package_name_convention => "$(name)";
  package_add_command => "/usr/bin/apt-get -qq install";
}
`
	const install = ` package_policy => "add", package_method => apt;` + "\n"
	packages := eachNamed(w.packages, `"many-N"`+install)
	promises := "files:\n" + each(w.files, `"/etc/many/N.conf" create => "true", content => "value N$(const.n)", perms => pm("0644", "root");`+"\n")
	if w.example {
		packages = `"gyrum-prober"` + install
		promises += `"/etc/gyrum/." create => "true", perms => pm("0755", "root");
"/etc/gyrum/prober.yaml" create => "true", content => "heartbeat_interval_seconds: 60$(const.n)", perms => pm("0640", "gyrum");
`
	}
	if units := w.unitNames(); units != "" {
		promises += `commands: "/usr/bin/systemctl -q enable --now ` + units + `" unless => returnszero("` + running(units) + `", "useshell");` + "\n"
	}
	return bodies + apt + "bundle agent install {\npackages:\n" + packages + "}\nbundle agent main {\n" + promises + "}\n"
}

func puppet(w workload) string {
	text := each(w.files, "file { '/etc/many/N.conf': content => \"value N\\n\", mode => '0644', owner => 'root', group => 'root' }\n") +
		eachNamed(w.packages, "package { 'many-N': ensure => installed }\n") +
		eachNamed(w.units, "service { 'many-N.service': ensure => running, enable => true }\n")
	if w.example {
		text += `package { 'gyrum-prober': ensure => installed }
-> file { '/etc/gyrum': ensure => directory, mode => '0755' }
-> file { '/etc/gyrum/prober.yaml': content => "heartbeat_interval_seconds: 60\n", mode => '0640', group => 'gyrum' }
-> service { 'gyrum-prober.service': ensure => running, enable => true }
`
	}
	return text
}

func ansible(w workload) string {
	if w.tutorial {
		return tutorialPlaybook
	}
	text := "- hosts: all\n  gather_facts: false\n  tasks:\n"
	loop := func(n int, format, task string) string {
		if n == 0 {
			return ""
		}
		var items []string
		for i := range n {
			items = append(items, fmt.Sprintf(format, i))
		}
		return task + "      loop: [" + strings.Join(items, ", ") + "]\n"
	}
	text += loop(w.files, "'%05d'", "    - copy: {dest: '/etc/many/{{ item }}.conf', content: \"value {{ item }}\\n\", mode: '0644', owner: root, group: root}\n")
	if w.packages > 0 {
		text += "    - apt: {name: [" + strings.TrimSuffix(eachNamed(w.packages, "many-N, "), ", ") + "]}\n"
	}
	text += loop(w.units, "many-%02d.service", "    - systemd: {name: '{{ item }}', state: started, enabled: true}\n")
	if w.example {
		text += `    - apt: {name: gyrum-prober}
    - file: {path: /etc/gyrum, state: directory, mode: '0755'}
    - copy: {dest: /etc/gyrum/prober.yaml, content: "heartbeat_interval_seconds: 60\n", mode: '0640', group: gyrum}
    - systemd: {name: gyrum-prober.service, state: started, enabled: true}
`
	}
	return text
}
