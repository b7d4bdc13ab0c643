package main

import (
	"crypto/md5"
	"fmt"
	"math/rand/v2"
	"strings"
)

// The counts of a small team. A size multiplies each.
const (
	teamHosts    = 20
	teamRoles    = 30
	teamFiles    = 200
	teamPackages = 200
	teamServices = 6
)

// rolesOfAHost is the same at each size, so that the hosts' roles together grow as the size does.
const rolesOfAHost = 10

var words = strings.Fields("api cache mail queue shop wiki search backup proxy metrics billing chat media auth")

// tree maps paths to the contents of files.
type tree map[string]string

// generator makes a catalog and its host h0. With one seed, a larger size extends the smaller one.
type generator struct {
	seed uint64
	size int
}

// dice are the random numbers of one part, such as a role.
type dice struct{ *rand.Rand }

func (g generator) dice(kind rune, index int) dice {
	return dice{rand.New(rand.NewPCG(g.seed, uint64(kind)<<32|uint64(index)))}
}

func (d dice) oneOf(choices ...string) string { return choices[d.IntN(len(choices))] }

// settings returns the lines of a configuration file. Most are short, and a few are long.
func (d dice) settings(indent string) string {
	var text strings.Builder
	for i := range 1 + int(d.ExpFloat64()*6) {
		fmt.Fprintf(&text, "%s%s_%d = %d\n", indent, d.oneOf(words...), i, d.IntN(10000))
	}
	return text.String()
}

// name returns the name of a role, and of the package with the same index.
func (g generator) name(index int) string {
	return fmt.Sprint(g.dice('n', index).oneOf(words...), index)
}

// catalog returns the manifests and their files. Its secrets are still missing.
func (g generator) catalog() tree {
	t := tree{}
	for i := range teamRoles * g.size {
		g.addRole(t, i)
	}
	for i := range teamHosts * g.size {
		t[fmt.Sprintf("hosts/h%d.yaml", i)] = g.hostRecord(i)
	}
	g.addFilesRole(t)
	return t
}

// roleStart has the resources of every role. NAME stands for the role's name, and KEY for a resource's own.
const roleStart = `role: NAME
version: 1
description: A daemon with its sites.
values:
  port: 8080
  workers: 4
  sites:
    "*": {root: ~, public: true}
    main: {root: /srv/NAME}
constraints:
  workers: {min: 1}
resources:
  - {type: package, name: NAME}
  - {type: directory, path: /etc/NAME}
  - type: file
    path: /etc/NAME/main.conf
    mode: "0600"
    content: "port = ${value:port}\npassword = ${secret:db}\n"
    secrets: {db: {secret_ref: "age:secrets/NAME.age"}}
  - for_each: sites
    resources:
      - type: file
        when: {each:value.public: true}
        path: /etc/NAME/site-${each:key}.conf
        template: site.tmpl
`

// roleResources are those from which a role draws. TEXT stands for some indented lines.
var roleResources = []string{
	"  - type: file\n    path: /etc/NAME/KEY.conf\n    content: |\n      workers = ${value:workers}\nTEXT",
	"  - type: file\n    path: /etc/NAME/KEY.conf\n    mode: \"0640\"\n    group: adm\n    content: |\nTEXT",
	"  - {type: file, path: /etc/NAME/KEY.conf, source: plain.conf}\n",
	"  - {type: directory, path: /etc/NAME/KEY.d, mode: \"0750\"}\n",
	"  - {type: symlink, path: /etc/NAME/KEY.link, target: main.conf}\n",
	"  - {type: env, path: /etc/default/NAME-KEY, vars: {PORT: \"${value:port}\", LEVEL: info}}\n",
	"  - {type: line, path: /etc/shared.conf, key: NAME-KEY, line: 'NAME-KEY ${value:port}', match: '^NAME-KEY '}\n",
	"  - {type: setting, path: /etc/shared.ini, format: ini, section: NAME, key: KEY, value: \"${value:workers}\"}\n",
	"  - {type: group, name: NAME-KEY, system: true}\n",
	"  - {type: command, id: \"command:NAME-KEY\", run: [/bin/touch, /etc/NAME/KEY], creates: /etc/NAME/KEY}\n",
}

// roleService ends some roles.
const roleService = `  - type: file
    path: /etc/systemd/system/NAME.service
    content: "[Service]\nExecStart=/bin/sleep infinity\n[Install]\nWantedBy=multi-user.target\n"
  - {type: systemd_unit, name: NAME.service, state: started, enabled: true, restart_on: ["file:/etc/NAME/**"]}
`

func (g generator) addRole(t tree, index int) {
	d, name := g.dice('r', index), g.name(index)

	text := roleStart
	for i := range 4 + d.IntN(7) {
		key := fmt.Sprint(d.oneOf(words...), "_", i) // adopt gives a file with the name of a role to its unit
		text += strings.NewReplacer("KEY", key, "TEXT", d.settings("      ")).Replace(d.oneOf(roleResources...))
	}
	if d.IntN(3) == 0 {
		text += roleService
	}

	t["host-roles/"+name+".yaml"] = strings.ReplaceAll(text, "NAME", name)
	t["host-roles/"+name+"/files/site.tmpl"] = "listen = {{.values.port}}\nname = {{.each.key}}.{{.host.name}}\n" +
		"root = {{.each.value.root}}\n" + d.settings("")
	if strings.Contains(text, "plain.conf") {
		t["host-roles/"+name+"/files/plain.conf"] = d.settings("")
	}
}

// hostRecord returns a host that sets values for half of its roles. The first hosts use each role once.
func (g generator) hostRecord(index int) string {
	d, all := g.dice('h', index), teamRoles*g.size

	var roles []string
	var values string
	for i, role := range d.Perm(all)[:rolesOfAHost] {
		if inOrder := index*rolesOfAHost + i; inOrder < all {
			role = inOrder
		}
		roles = append(roles, g.name(role))

		if own := g.dice('v', index*rolesOfAHost+i); i%2 == 0 {
			values += fmt.Sprintf("  %s:\n    port: %d\n    sites:\n", g.name(role), 2000+own.IntN(9000))
			for site := range 1 + own.IntN(4) {
				values += fmt.Sprintf("      %s%d: {root: /srv/www, public: %t}\n",
					own.oneOf(words...), site, own.IntN(5) > 0)
			}
		}
	}
	if index == 0 {
		roles = append(roles, "many")
	}

	return fmt.Sprintf("name: h%d\nlabels: {site: %s}\nroles: [%s]\nvalues:\n%s",
		index, d.oneOf("fra", "ams", "nyc"), strings.Join(roles, ", "), values)
}

// addFilesRole adds the role many. The seed decides how its files are nested, and how many have a source.
func (g generator) addFilesRole(t tree) {
	d := g.dice('f', 0)
	perDirectory, sourcePercent := 10+d.IntN(90), d.IntN(60)

	directories := []string{"/etc/many"}
	var text, files strings.Builder
	for i := range teamFiles * g.size {
		if i%perDirectory == perDirectory-1 {
			path := fmt.Sprint(d.oneOf(directories...), "/", d.oneOf(words...), i)
			directories = append(directories, path)
			fmt.Fprintf(&text, "  - {type: directory, path: %s}\n", path)
		}

		name := fmt.Sprint(d.oneOf(words...), i, d.oneOf(".conf", ".txt", ".cfg"))
		fmt.Fprintf(&files, "  - type: file\n    path: %s/%s\n", directories[len(directories)-1], name)
		if d.IntN(100) < sourcePercent {
			fmt.Fprintf(&files, "    source: %s\n", name)
			t["host-roles/many/files/"+name] = "edition = first\n" + d.settings("")
		} else {
			fmt.Fprintf(&files, "    content: |\n      edition = first\n%s", d.settings("      "))
		}
	}

	t["host-roles/many.yaml"] = "role: many\nversion: 1\ndescription: Many files.\nresources:\n" +
		"  - {type: directory, path: /etc/many}\n" + text.String() + files.String()
}

const workerUnit = `[Service]
EnvironmentFile=/etc/default/NAME
WorkingDirectory=/srv/NAME
ExecStart=/bin/sleep infinity
[Install]
WantedBy=multi-user.target
`

// host returns what h0 has without gyrum. The script /var/tmp/furnish completes it.
func (g generator) host() tree {
	t := tree{"etc/shared.conf": "# shared\n", "etc/shared.ini": "[main]\nlevel = info\n"}

	var status, index, automatic, script strings.Builder
	for i := range teamPackages * g.size {
		d, name := g.dice('p', i), g.name(i)
		control := "Package: " + name + "\nVersion: 1.0\nArchitecture: all\nMaintainer: Test <test@example.org>\n" +
			"Priority: optional\nDescription: generated\n"

		// Of every four packages, the first needs the others. A role's own package stands alone.
		switch {
		case i < rolesOfAHost+2:
		case i%4 == 0:
			control += fmt.Sprintf("Depends: %s, %s, %s\n", g.name(i+1), g.name(i+2), g.name(i+3))
		default:
			fmt.Fprintf(&automatic, "Package: %s\nArchitecture: all\nAuto-Installed: 1\n\n", name)
		}

		conffile, shipped := "etc/"+name+".cfg", d.settings("")
		t[conffile] = shipped
		if d.IntN(10) == 0 {
			t[conffile] += "edited = yes\n"
		}
		data := "usr/share/generated/" + name
		t[data] = name
		t["var/lib/dpkg/info/"+name+".list"] = "/" + conffile + "\n/usr/share/generated\n/" + data + "\n"
		t["var/lib/dpkg/info/"+name+".md5sums"] = fmt.Sprintf("%x  %s\n", md5.Sum([]byte(name)), data)

		fmt.Fprintf(&status, "%sStatus: install ok installed\nConffiles:\n /%s %x\n\n",
			control, conffile, md5.Sum([]byte(shipped)))
		fmt.Fprintf(&index, "%sFilename: ./%s.deb\nSize: 1000\n\n", control, name)
	}

	for i := range teamServices * g.size {
		d, name := g.dice('s', i), g.name(i)+"-worker"
		t["etc/systemd/system/"+name+".service"] = strings.ReplaceAll(workerUnit, "NAME", name)
		t["etc/default/"+name] = fmt.Sprintf("PORT=%d\n", 9000+i)
		for file := range 2 + d.IntN(12) {
			t[fmt.Sprintf("etc/%s/%s%d.conf", name, d.oneOf(words...), file)] = d.settings("")
		}
		fmt.Fprintf(&script, "mkdir /srv/%[1]s; seq -f /srv/%[1]s/%%g.dat %d | xargs truncate -s 200K\n",
			name, 5+d.IntN(25))
	}

	t["srv/generated/Packages"] = index.String()
	t["etc/apt/sources.list.d/generated.list"] = "deb [trusted=yes] file:/srv/generated ./\n"
	t["var/tmp/status"] = status.String()
	t["var/tmp/automatic"] = automatic.String()
	t["var/tmp/furnish"] = script.String() + `cat /var/tmp/status >>/var/lib/dpkg/status
cat /var/tmp/automatic >>/var/lib/apt/extended_states
apt-get update -qq
find /srv/repo -name '*.deb' ! -name 'with-conf*' -delete # they would count as the host's data
systemctl mask -q systemd-timedated # doctor would report the clock of the real machine
cd /etc/systemd/system; systemctl enable -q --now *-worker.service
`
	return t
}
