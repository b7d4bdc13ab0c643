package sharing

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/app/discover"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/record/manualedit"
	"gyrum.ai/internal/util/seed"
)

// server has three files, so one of them may differ in any way.
const server = `  # The site.
  - {type: file, path: /etc/web/site.conf, source: site.conf}
  - {type: file, path: /etc/web/rules, source: rules}
  - {type: file, path: /etc/web/motd, content: "Welcome to HOST.example.org\n"}
`

func site(port int, rules string) map[string]string {
	return map[string]string{"site.conf": fmt.Sprintf("server_name HOST;\nlisten %d;\n", port), "rules": rules}
}

func TestWhatDiffersBecomesTheVariable(t *testing.T) {
	f := newFixture(t)
	f.adopt("web-1", server, site(8081, "allow all\n"))
	f.merged("web-2", server, site(8082, "deny one\nallow all\n"))

	want := map[string]string{
		"host-roles/web.yaml": "role: web\nversion: 2\n" + mark + `values:
  listen: ~
  rules_file: rules
resources:
  # The site.
  - {type: file, path: /etc/web/site.conf, template: site.conf}
  - {type: file, path: /etc/web/rules, source: "${value:rules_file}"}
  - {type: file, path: /etc/web/motd, content: "Welcome to ${host:name}.example.org\n"}
`,
		"host-roles/web/files/site.conf":   "server_name {{.host.name}};\nlisten {{.values.listen}};\n",
		"host-roles/web/files/rules":       "allow all\n",
		"host-roles/web/files/web-2/rules": "deny one\nallow all\n",
		"hosts/web-1.yaml": "name: web-1\nroles: [web]\n" +
			"values:\n  web:\n    listen: 8081\n    rules_file: rules\n",
		"hosts/web-2.yaml": "name: web-2\nroles: [web]\n" +
			"values:\n  web:\n    listen: 8082\n    rules_file: \"web-2/rules\"\n",
	}
	got := f.files()
	for _, name := range slices.Concat(slices.Collect(maps.Keys(want)), slices.Collect(maps.Keys(got))) {
		if got[name] != want[name] {
			t.Fatalf("%s is\n%s\nwant\n%s", name, got[name], want[name])
		}
	}
}

func TestFieldsThatDiffer(t *testing.T) {
	const secret = `{secret_ref: "age:secrets/HOST/key.age"}`
	for name, c := range map[string]struct{ first, second, want string }{
		"a number": {`{type: user, name: ann, uid: 1001}`, `{type: user, name: ann, uid: 1002}`, "ann_uid: 1001"},
		"a mode": {`{type: directory, path: /srv/a, mode: "0750"}`, `{type: directory, path: /srv/a, mode: "0755"}`,
			`a_mode: "0750"`},
		"a missing field": {`{type: user, name: ann}`, `{type: user, name: ann, uid: 1002}`, "optional: true"},
		"a list": {`{type: user, name: ann, groups: [adm]}`, `{type: user, name: ann, groups: [adm, sudo]}`,
			"${value:ann_groups}"},
		"a setting": {`{type: sysctl, name: vm.swappiness, value: "10"}`,
			`{type: sysctl, name: vm.swappiness, value: "1"}`,
			"vm_swappiness:"},
		"a phrase": {`{type: file, path: /a, content: "ServerAlias a.org b.org\n"}`,
			`{type: file, path: /a, content: "ServerAlias c.org\n"}`, `serveralias: "a.org b.org"`},
		"a path with the name": {`{type: directory, path: /srv/HOST}`, `{type: directory, path: /srv/HOST}`,
			"/srv/${host:name}"},
		"an encrypted file": {`{type: file, path: /etc/key.pem, mode: "0600", content: ` + secret + `}`,
			"", "key_pem: ~"},
		"a secret in a text": {
			`{type: file, path: /a, mode: "0600", content: "pass ${secret:db}\n", secrets: {db: ` + secret + `}}`,
			"", "${value:db}"},
	} {
		t.Run(name, func(t *testing.T) {
			if c.second == "" {
				c.second = c.first
			}

			f := newFixture(t)
			f.adopt("web-1", "  - "+c.first+"\n", nil)
			f.merged("web-2", "  - "+c.second+"\n", nil)
			f.merged("web-3", "  - "+c.first+"\n", nil)

			written := f.files()["host-roles/web.yaml"] + f.files()["hosts/web-1.yaml"]
			if !strings.Contains(written, c.want) {
				t.Errorf("want %s in\n%s", c.want, written)
			}
			if strings.Contains(f.files()["host-roles/web.yaml"], "secret_ref") {
				t.Error("a further host would get the secret of another one")
			}
		})
	}
}

// Security claim: An adopted host gets an existing role only if it then renders exactly what it has
// sent, and no other host changes. Unless the roles are equal and have no secrets, a person
// confirms that. The controller compares them, and sends neither the role nor a digest.
func TestRolesThatStayApart(t *testing.T) {
	files := site(8081, "allow all\n")
	for name, c := range map[string]struct {
		// edit changes the catalog after the first host.
		edit              map[string]string
		resources, reason string
		files             map[string]string
	}{
		"another id": {resources: server + "  - {type: package, name: jq}\n", reason: "it also declares package:jq"},
		"two of three files": {files: map[string]string{"site.conf": "other\n", "rules": "a\nb\n"},
			reason: "differ in 2 of 3 files"},
		"a person's template": {reason: "somebody has given web", edit: map[string]string{
			"host-roles/web.yaml": "role: web\nversion: 1\nvalues: {}\nresources:\n" +
				strings.Replace(server, "source: rules", "template: rules", 1)}},
		"a person's loop": {reason: "somebody has given web", edit: map[string]string{
			"host-roles/web.yaml": "role: web\nversion: 1\n" + mark + "values: {}\nresources:\n" +
				strings.Replace(server, "source: rules", "source: rules, for_each: [a]", 1)}},
		"a person's condition in adopt's template": {reason: "somebody has given web", edit: map[string]string{
			"host-roles/web/files/rules": "{{if true}}allow all\n{{end}}",
			"host-roles/web.yaml": "role: web\nversion: 1\n" + mark + "values: {}\nresources:\n" +
				strings.Replace(server, "source: rules", "template: rules", 1)}},
		"an enforced role": {edit: map[string]string{"catalog.yaml": "enforce: [web]\n"},
			reason: "catalog.yaml would say"},
		"a selection of the role": {reason: "the resources of lb would change", edit: map[string]string{
			"hosts/lb.yaml": "name: lb\nroles: [lb]\n",
			"host-roles/lb.yaml": "role: lb\nversion: 1\nvalues: {}\nselections: {all: {role: web}}\nresources:\n" +
				`  - {for_each: "selection:all", type: directory, path: "/srv/${each:value.name}"}` + "\n"}},
		"a host with errors": {edit: map[string]string{"hosts/old.yaml": "name: old\nroles: [web]\nlables: {}\n"},
			reason: "errors for the host old"},
		"a record that cannot be read": {edit: map[string]string{"hosts/old.yaml": "roles: [web\n"},
			reason: "the record of old has errors"},
		"a person's notes": {edit: map[string]string{"host-roles/web-web-2/NOTES.md": "Ask first.\n"},
			reason: "NOTES.md, which would be lost"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			f.adopt("web-1", server, files)
			for file, content := range c.edit {
				f.put(file, content)
			}
			if c.files == nil {
				c.files = files
			}
			if c.resources == "" {
				c.resources = server
			}
			own := f.add("web-2", c.resources, c.files)
			before := f.files()

			offer, err := f.host("web-2", own).Similar()
			f.must(err)
			f.must(offer.Write())

			if !maps.Equal(f.files(), before) || !strings.Contains(strings.Join(offer.Apart, ""), c.reason) {
				t.Errorf("merged %v, apart %v", offer.Merges, offer.Apart)
			}
		})
	}
}

func TestAnErrorInAnotherRoleDoesNotPreventAMerge(t *testing.T) {
	f := newFixture(t)
	f.put("hosts/db.yaml", "name: db\nroles: [db]\n")
	f.put("host-roles/db.yaml", "role: db\nversion: 1\nresources: [{type: package}]\n")

	f.adopt("web-1", server, site(8081, "a\n"))
	f.merged("web-2", server, site(8082, "a\n"))
}

func TestARoleWithOnlyNamesGetsItsFirstValueLater(t *testing.T) {
	f := newFixture(t)
	f.adopt("web-1", server, site(8081, "a\n"))
	f.merged("web-2", server, site(8081, "a\n"))
	f.contains("host-roles/web.yaml", "version: 2\n"+mark+"values: {}\nresources:")

	f.merged("web-3", server, site(8083, "a\n"))
	f.contains("host-roles/web.yaml", "version: 3\n"+mark+"values: {listen: ~}\nresources:")
}

func TestAnOfferWritesNothingUntilItIsAccepted(t *testing.T) {
	f := newFixture(t)
	f.adopt("web-1", server, site(8081, "a\n"))
	f.add("web-2", "  # Ask Ann first.\n"+server, site(8082, "a\n"))
	before := f.files()

	// The role is from an earlier adopt.
	offer, err := f.host("web-2").Similar()
	f.must(err)
	var shown strings.Builder
	offer.Print(&shown, text.Style{})

	for _, want := range []string{"web-2 can share the role web with web-1", "not kept: # Ask Ann first.",
		"+listen {{.values.listen}};", "hosts/web-1.yaml", "+version: 2"} {
		if !strings.Contains(shown.String(), want) {
			t.Errorf("the offer lacks %q:\n%s", want, &shown)
		}
	}

	before["hosts/web-1.yaml"] += "# a colleague's edit\n"
	f.put("hosts/web-1.yaml", before["hosts/web-1.yaml"])
	if err := offer.Write(); err == nil || !maps.Equal(f.files(), before) {
		t.Errorf("an outdated offer has changed the catalog: %v", err)
	}
}

func TestARoleIsSharedAlthoughARequiredOneIsNot(t *testing.T) {
	f := newFixture(t)
	f.put("catalog.yaml", "roles: [users, users-b, web, web-b, cache-b]\n")
	for _, r := range [][3]string{{"users", "", "ann"}, {"web", "users", "www"},
		{"users-b", "", "bob"}, {"web-b", "users-b", "www"}, {"cache-b", "web-b", "cache"}} {
		const form = "role: %s\nversion: 1\nrequires: [%s]\nresources: [{type: user, name: %s}]\n"
		f.put("host-roles/"+r[0]+".yaml", fmt.Sprintf(form, r[0], r[1], r[2]))
	}
	f.put("hosts/a.yaml", "name: a\nroles: [users, web]\n")
	f.put("hosts/b.yaml", "name: b\nroles: [users-b, web-b, cache-b]\n")

	offer, err := f.host("b", "users-b", "web-b", "cache-b").Similar()
	f.must(err)
	f.must(offer.Write())

	f.contains("hosts/b.yaml", "[users-b, web, cache-b]")
	f.contains("host-roles/cache-b.yaml", "requires: [web]")
	f.contains("catalog.yaml", "[users, users-b, web, cache-b]")
}

func TestAnEditOfAHostsOwnFileIsKeptWithoutARole(t *testing.T) {
	f := newFixture(t)
	f.adopt("web-1", server, site(8081, "a\n"))
	f.merged("web-2", server, site(8081, "a\n"))
	f.merged("web-3", server, site(8081, "a\nb\n"))

	c, err := catalog.Open(f.dir)
	f.must(err)
	defer c.Close()

	for host, file := range map[string]string{"web-1": "rules", "web-2": "web-2/rules", "web-3": "web-3/rules"} {
		content := []byte("edited\n")
		edits := []manualedit.Edit{{Resource: "file:/etc/web/rules", Content: &content}}
		patch, err := c.Keep(manualedit.Request{Host: host, Edits: edits, HasSecret: discover.HasSecret})
		f.must(err)

		isOwnFile := func(changed manualedit.File) bool { return changed.Name == "host-roles/web/files/"+file }
		if len(patch.Kept) != 1 || !slices.ContainsFunc(patch.Files, isOwnFile) {
			t.Errorf("%s: %+v", host, patch)
		}
	}
}

func TestTheHostsOfARoleTakeAnEncryptedFileAsText(t *testing.T) {
	const (
		encrypted = `  - {type: file, path: /etc/web.conf, mode: "0600", ` +
			`content: {secret_ref: "age:secrets/HOST/key.age"}}` + "\n"
		plain = `  - {type: file, path: /etc/web.conf, mode: "0600", source: web.conf}` + "\n"
	)
	f := newFixture(t)
	f.adopt("web-1", encrypted, nil)
	f.merged("web-2", encrypted, nil)

	dirs := map[string]string{}
	for i, host := range []string{"web-1", "web-2"} {
		if err := f.host("").Revise([]string{"web"}, dirs); err == nil {
			t.Errorf("the role has changed without %s", host)
		}

		returned := newFixture(t)
		returned.add(host, plain, map[string]string{"web.conf": fmt.Sprintf("name HOST\nworkers %d\n", i)})
		dirs[host], f.wanted[host] = returned.dir, returned.wanted[host]
	}
	f.must(f.host("").Revise([]string{"web"}, dirs))

	f.checkViews()
	f.contains("host-roles/web/files/web.conf", "name {{.host.name}}\nworkers {{.values.workers}}\n")
	if strings.Contains(f.files()["hosts/web-1.yaml"], "secret_ref") {
		t.Errorf("the record still has the encrypted file: %v", f.files())
	}
}

// Five hosts share one role, whichever rule each of them needs, and a renamed value keeps its name.
func TestAdoptsOwnMergesDoNotPreventFurtherOnes(t *testing.T) {
	random := seed.Rand(t)
	pick := func(choices ...string) string { return choices[random.IntN(len(choices))] }

	for range 10 {
		f := newFixture(t)
		for i := 1; i <= 5; i++ {
			resources := server + "  - {type: user, name: ann" + pick("", ", uid: 1001", ", uid: 1002") + "}\n"
			files := map[string]string{
				"site.conf": fmt.Sprintf("server_name %s;\nlisten %d;\ngzip %s;\n",
					pick("HOST", "HOST", "shop.example", "a b"), 8080+i, pick("on", "off", "5")),
				"rules": pick("allow all\n", "allow all\n", "allow none\n", "allow all\n\n",
					"{{ x }}\n", "\xff\x00", ""),
			}
			if i == 1 {
				f.adopt("web-1", resources, files)
				continue
			}
			f.merged(fmt.Sprint("web-", i), resources, files)

			if i == 2 {
				rename := strings.NewReplacer("listen:", "port:", ".listen}", ".port}")
				for name, content := range f.files() {
					f.put(name, rename.Replace(content))
				}
			}
		}
		f.contains("host-roles/web/files/site.conf", "listen {{.values.port}};")
		if marks := strings.Count(f.files()["host-roles/web.yaml"], mark); marks != 1 {
			t.Errorf("the role has %d marks", marks)
		}
	}
}

// The parts of a text give each host its own text back.
func FuzzSplit(f *testing.F) {
	f.Add("listen 80;\nname a\n", "listen 81;\nname b\n")
	f.Add("alias x y\n", "alias z\n")
	f.Add("", "x")
	f.Fuzz(func(t *testing.T, first, second string) {
		texts, hosts := []string{first, second}, []string{"a", "b"}
		parts := split(texts, hosts)
		for i := 0; parts != nil && i < len(hosts); i++ {
			joined := ""
			for _, p := range parts {
				joined += p.text
				if p.isHostName {
					joined += hosts[i]
				} else if p.isValue() {
					joined += p.words[i]
				}
			}
			if joined != texts[i] {
				t.Errorf("%q becomes %q", texts[i], joined)
			}
		}
	})
}
