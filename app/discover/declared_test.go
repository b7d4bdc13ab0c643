package discover

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/app/discover/role"
	"gyrum.ai/engine"
	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/docker/dockertest"
	"gyrum.ai/internal/util/built"
	"gyrum.ai/internal/util/seed"
)

const nginxFiles = "/etc/nginx\n/etc/nginx/sites-enabled\n/lib/systemd/system/nginx.service\n"

// entangledServer has services that share a certificate and a password, and read each
// other's files.
func entangledServer(t *testing.T) *Machine {
	const brokerConf = "certfile /etc/ssl/office/office.crt\npassword = k3Jd8sQmX2\nspool /srv/queue/in\n"
	files := withPackages(map[string]string{
		"/usr/sbin/nginx":                    "",
		"/var/lib/dpkg/info/nginx.list":      nginxFiles,
		"/etc/nginx/nginx.conf":              "include sites-enabled/*;\nssl_certificate /etc/ssl/office/office.crt;\n",
		"/etc/nginx/sites-enabled/www":       "root /srv/www/site;\nssl_dhparam /etc/broker/dh.pem;\n",
		"/srv/www/site/index.html":           "<p>\n",
		"/etc/ssl/office/office.crt":         "certificate\n",
		"/var/lib/dpkg/info/cache.list":      "/lib/systemd/system/cache.service\n",
		"/var/lib/dpkg/info/broker.list":     "/etc/broker\n/lib/systemd/system/broker.service\n",
		"/lib/systemd/system/broker.service": serviceWith("ExecStart=/usr/sbin/broker -c /etc/broker/broker.conf"),
		"/etc/broker/broker.conf":            brokerConf,
		"/etc/broker/dh.pem":                 "parameters\n",
		"/srv/queue/in/message":              "data\n",

		"/etc/systemd/system/left.service":  serviceWith("User=deploy\nExecStart=/usr/local/bin/left"),
		"/etc/systemd/system/right.service": serviceWith("ExecStart=/usr/local/bin/right"),
		"/usr/local/bin/left":               "#!/bin/sh\n. /etc/right/shared.sh\n",
		"/usr/local/bin/right":              "#!/bin/sh\n. /etc/left/shared.sh\nlogin k3Jd8sQmX2\nls /srv/queue/in\n",
		"/etc/left/shared.sh":               "a\n",
		"/etc/right/shared.sh":              "b\n",

		"/etc/cron.d/report":    "@daily root /bin/date -f /opt/report/report.sh\n",
		"/opt/report/report.sh": "cat /etc/broker/broker.conf\n",
	}, "nginx", "broker", "cache", "tree")

	return readMachine(t, withUnits(machine(t, files),
		"broker.service FragmentPath=/lib/systemd/system/broker.service",
		"cache.service FragmentPath=/lib/systemd/system/cache.service",
		"left.service FragmentPath=/etc/systemd/system/left.service",
		"right.service FragmentPath=/etc/systemd/system/right.service"))
}

// growingCatalog is a catalog for the host t, into which a machine is adopted step by step.
type growingCatalog struct {
	t       *testing.T
	m       *Machine
	root    *os.Root
	secrets map[drift.SecretRef][]byte
	known   Declared
}

func newGrowingCatalog(t *testing.T, m *Machine) *growingCatalog {
	built.NeedModules(t)
	root := must(os.OpenRoot(t.TempDir()))
	t.Cleanup(func() { root.Close() })

	// Each step loads the catalog, so adoptAll need not also apply a whole one to a blank host.
	empty := Declared{Has: func(string) bool { return false }}
	return &growingCatalog{t: t, m: m, root: root, secrets: map[drift.SecretRef][]byte{}, known: empty}
}

func (c *growingCatalog) exists(name string) bool { return role.CheckNew(c.root, name) != nil }

// adopt writes one new role, or all if the name is empty. It returns the chosen roles.
func (c *growingCatalog) adopt(name string) ([]*Role, error) {
	c.t.Helper()
	roles, err := adoptAll(c.t, c.m, c.known).Choose(name, c.exists)
	if err != nil {
		return nil, err
	}

	for _, r := range roles {
		if !c.exists(r.Name) {
			r.Requires = slices.DeleteFunc(r.Requires, func(other string) bool { return !c.exists(other) })
			c.write(r)
		}
	}
	c.load()
	return roles, nil
}

func (c *growingCatalog) write(r *Role) {
	c.t.Helper()
	if err := Write(c.root, r); err != nil {
		c.t.Fatal(err)
	}
	if err := role.AddRoles(c.root, "t", []string{r.Name}); err != nil {
		c.t.Fatal(err)
	}
	for path, value := range r.Secrets {
		c.secrets[drift.SecretRef{Provider: "file", Name: path}] = value
	}
}

// begin writes a role by hand.
func (c *growingCatalog) begin(name, resources string) {
	c.t.Helper()
	c.write(&Role{Name: name})
	manifest := "role: " + name + "\nversion: 1\nresources:\n" + resources
	if err := c.root.WriteFile("host-roles/"+name+".yaml", []byte(manifest), 0o644); err != nil {
		c.t.Fatal(err)
	}
	c.load()
}

func (c *growingCatalog) load() {
	c.t.Helper()
	opened := must(engine.OpenCatalog(c.root.Name(), must(builtInTypes())))
	defer opened.Close()
	host, findings := opened.Host("t")
	if host == nil {
		c.t.Fatalf("the catalog is invalid: %s", findings)
	}

	has := func(id string) bool {
		return slices.ContainsFunc(host.Resources, func(res drift.Resource) bool { return res.ID == id })
	}
	paths := plan.Target{Resources: host.Resources}.Paths()
	c.known = Declared{Has: has, Paths: paths, Resources: host.Resources, Secrets: c.secrets}
}

// resources returns a sorted line for each resource, with its fields and its expanded inputs.
func (c *growingCatalog) resources() (lines []string) {
	for _, res := range c.known.Resources {
		var fields map[string]any
		if err := json.Unmarshal(res.Declared, &fields); err != nil {
			c.t.Fatal(err)
		}
		for _, field := range inputFields {
			var ids []string
			_ = json.Unmarshal(res.Field(field), &ids) // it may lack the field
			fields[field] = sortedSet(ids)
		}
		if res.Content != nil {
			fields["source"] = res.Content.SHA256
		}
		lines = append(lines, fmt.Sprint(res.ID, " ", fields))
	}
	return sortedSet(lines)
}

// complete adopts the whole host, and expects some resources. A further adopt must find nothing.
func (c *growingCatalog) complete(want []string, history string) {
	c.t.Helper()
	must(c.adopt(""))
	got := c.resources()
	for _, line := range sortedSet(slices.Concat(got, want)) {
		if !slices.Contains(got, line) {
			c.t.Errorf("after %s, this is missing: %s", history, line)
		}
		if !slices.Contains(want, line) {
			c.t.Errorf("after %s, this is extra: %s", history, line)
		}
	}

	if again := must(c.adopt("")); len(again) > 0 {
		c.t.Errorf("after %s, a further adopt proposes\n%s", history, again[0].YAML())
	}
}

func TestAdoptingRolesInAnyOrderEqualsOneWholeAdopt(t *testing.T) {
	m, random := entangledServer(t), seed.Rand(t)
	whole := newGrowingCatalog(t, m)
	names := strings.Fields(namesOf(must(whole.adopt(""))))

	orders := 10
	if seed.Full() {
		orders = 200
	}
	for range orders {
		c := newGrowingCatalog(t, m)
		var accepted []string
		left := slices.Clone(names)
		for range random.IntN(2 * len(names)) {
			if len(left) == 0 {
				break
			}
			at := random.IntN(len(left))
			if _, err := c.adopt(left[at]); err == nil {
				accepted = append(accepted, left[at])
				left = slices.Delete(left, at, at+1)
			}
		}
		c.complete(whole.resources(), fmt.Sprint("the roles ", accepted))
	}
}

func TestCompletingABegunCatalogEqualsOneWholeAdopt(t *testing.T) {
	m, random := entangledServer(t), seed.Rand(t)
	whole := newGrowingCatalog(t, m)
	must(whole.adopt(""))

	proposed := adoptAll(t, m, Declared{}).Roles
	for range 8 {
		begun := &Role{Name: "mine", Files: map[string][]byte{}}
		var ids []string
		for _, r := range proposed {
			for _, x := range r.Resources {
				isSimple := x.Type != "systemd_unit" && x.Value("secrets") == nil && !x.isRepeated
				if isSimple && (x.Type == "package" || x.path() != "") && random.IntN(2) == 0 {
					begun.Resources, ids = append(begun.Resources, x), append(ids, x.ID())
					maps.Copy(begun.Files, r.Files)
				}
			}
		}
		begun.sort()

		c := newGrowingCatalog(t, m)
		c.write(begun)
		c.load()
		c.complete(whole.resources(), fmt.Sprint("declaring ", ids))
	}
}

func TestADeclaredProjectStillBringsDockersLogins(t *testing.T) {
	m := readMachine(t, dockerHost(t, map[string]string{
		"/opt/shop/compose.yaml": webOnly,
		registryLogins:           `{"auths": {"registry.example.org": {"auth": "YW5uOmszSmQ4c1Ft"}}}`,
	}, dockertest.Service("shop", "web")))
	whole := newGrowingCatalog(t, m)
	must(whole.adopt(""))
	expectParts(t, fmt.Sprint(whole.resources()), "compose:/opt/shop", "file:"+registryLogins)

	c := newGrowingCatalog(t, m)
	must(c.adopt("shop"))
	c.complete(whole.resources(), "the role shop")
}

func TestARoleIsRefusedBeforeThoseWhoseFilesItNames(t *testing.T) {
	c := newGrowingCatalog(t, entangledServer(t))

	_, err := c.adopt("nginx")
	expectParts(t, fmt.Sprint(err), "nothing was written", "file:/etc/ssl/office/office.crt",
		"first adopt with --role shared-files, then with --role broker,")

	for _, name := range []string{roleShared, "broker", "nginx"} {
		if _, err := c.adopt(name); err != nil {
			t.Fatal(err)
		}
	}
}

func TestAnInputThatAnExistingRoleLacksIsNoted(t *testing.T) {
	for _, name := range []string{"", "broker"} {
		c := newGrowingCatalog(t, entangledServer(t))
		c.begin(roleShared, "- {type: package, name: tree}\n")

		roles := must(c.adopt(name))
		expectParts(t, described(&Survey{Roles: roles}),
			"lacks file:/etc/ssl/office/office.crt; once it has that", "add it to restart_on of systemd_unit:broker")
	}
}

func TestWhatIsDeclaredInAnotherFormIsAnInputAndIsNotProposed(t *testing.T) {
	const command = "ExecStart=/usr/local/bin/app /etc/app/app.conf /opt/kit/lib/a.sh /opt/made/b.sh"
	download := `url: "https://example.org/a", sha256: ` + strings.Repeat("a", 64)
	c := newGrowingCatalog(t, readMachine(t, machine(t, map[string]string{
		"/etc/systemd/system/app.service": serviceWith(command),
		"/etc/app/app.conf":               "port 1\npassword = k3Jd8sQmX2\n",
		"/opt/kit/lib/a.sh":               "a\n",
		"/opt/made/b.sh":                  "b\n",
		"/etc/tmpfiles.d/app.conf":        "d /run/app\n",
		"/run/app/pid":                    "1\n",
	})))
	c.begin("mine", `
- {type: download, path: /usr/local/bin/app, `+download+`}
- {type: download, path: /opt/kit, unpack: true, `+download+`}
- {type: command, id: "command:build", run: make, creates: /opt/made}
- {type: line, path: /etc/app/app.conf, key: port, line: port 1}
- {type: file, path: /etc/tmpfiles.d/app.conf, content: "d /run/app\n", parents: true}
- {type: command, id: "command:run", run: systemd-tmpfiles --create, run_on: ["file:/etc/tmpfiles.d/app.conf"]}
`)

	roles := must(c.adopt(""))
	expectParts(t, described(&Survey{Roles: roles}), "download:/usr/local/bin/app", "file:/etc/app/", "requires: [mine",
		"!path: /usr/local/bin/app", "!path: /etc/app/app.conf", "!path: /opt", "!tmpfiles")
	for ref, value := range c.secrets {
		if string(value) == "k3Jd8sQmX2" {
			t.Errorf("%s has the password of a declared file", ref)
		}
	}
}

func TestARoleWithPlaceholdersDeclaresItsExpandedResources(t *testing.T) {
	c := newGrowingCatalog(t, entangledServer(t))
	c.begin("tls", `
- {type: file, path: "/etc/ssl/office/${value:site}.crt", content: "${host:name}"}
values: {site: office}
`)

	text := described(&Survey{Roles: must(c.adopt(""))})
	expectParts(t, text, "file:/etc/ssl/office/office.crt", "!path: /etc/ssl/office/office.crt")
}

func TestANewFileThatADeclaredUnitDoesNotListIsNoted(t *testing.T) {
	for inputs, want := range map[string]bool{`, reload_on: ["file:/etc/nginx/nginx.conf"]`: true, "": false} {
		c := newGrowingCatalog(t, entangledServer(t))
		c.begin("web", "- {type: file, path: /etc/nginx/nginx.conf, content: x}\n"+
			"- {type: systemd_unit, name: nginx.service, state: started"+inputs+"}\n")

		notes := must(c.adopt(roleShared))[0].Unwatched(c.known.Resources)
		if got := strings.Contains(fmt.Sprint(notes), "office.crt does not reach nginx.service"); got != want {
			t.Errorf("with %q, the notes are %q", inputs, notes)
		}
	}
}

func TestFilesThatOnlyDeclaredOnesNameNeedABackup(t *testing.T) {
	c := newGrowingCatalog(t, entangledServer(t))
	c.begin("web", "- {type: file, path: /etc/nginx/sites-enabled/www, content: x}\n")

	c.known.IsFinal = true
	if adoptAll(t, c.m, c.known).Provides("/srv/www/site/index.html") {
		t.Error("the web root counts as provided")
	}
}
