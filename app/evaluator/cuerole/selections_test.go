package cuerole

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/fstest"
	"time"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/evaluate"
	"gyrum.ai/internal/util/built"
)

const (
	byRole    = `web: gyrum.#Hosts & {role: "app"}`
	addresses = `for h in web.hosts {"\(h.name)=\(h.address)"}`
)

// fleet returns the files of a catalog whose role lb has some declarations and writes a list into a file.
func fleet(declarations, list string) map[string]string {
	return map[string]string{
		"hosts/lb.yaml":       "name: lb\nroles: [lb]\naddress: lb.example.org\nlabels: {site: fra}\n",
		"hosts/a.yaml":        "name: a\nroles: [app]\naddress: 192.0.2.1\nlabels: {site: fra, rack: r1}\nssh: private\n",
		"hosts/b.yml":         "name: b\nroles: []\nactivate: [app]\naddress: 2001:db8::2\nlabels: {site: ams}\n",
		"hosts/off.yaml":      "name: \"off\"\nroles: [app]\ndeactivate: [app]\naddress: 192.0.2.99\n",
		"host-roles/app.yaml": "role: app\nversion: 1\nresources: []\n",
		"host-roles/lb.cue": "package lb\nimport (gyrum \"gyrum.ai/cue:gyrum\", \"strings\")\n" + declarations +
			"\ngyrum.#Role & {role: \"lb\", version: 1, resources: [{type: \"file\", path: \"/srv/lb\", content: \"<\" + strings.Join([" + list + "], \" \") + \">\"}]}\n",
	}
}

func writeFleet(t testing.TB, texts map[string]string) string {
	t.Helper()
	dir, tree := t.TempDir(), fstest.MapFS{}
	for name, text := range texts {
		tree[name] = &fstest.MapFile{Data: []byte(text)}
	}
	if err := os.CopyFS(dir, tree); err != nil {
		t.Fatal(err)
	}
	return dir
}

func openFleet(t testing.TB, dir string, e evaluate.Evaluator) *catalog.Catalog {
	t.Helper()
	c, err := catalog.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	c.SetEvaluator(e)
	return c
}

// rendered returns a host's manifest, or its errors.
func rendered(c *catalog.Catalog, host string) (text string) {
	p, found := c.Host(host)
	if p != nil {
		return string(p.Manifests()[0].YAML)
	}
	for _, f := range found {
		text += fmt.Sprintf("%s:%d: %s; %s\n", f.Pos.File, f.Pos.Line, f.Message, f.Hint)
	}
	return text
}

func TestSelectingHosts(t *testing.T) {
	const both = "<a=192.0.2.1 b=2001:db8::2>"
	record := func(text string) map[string]string { return map[string]string{"hosts/c.yaml": "name: c\n" + text} }
	for _, c := range []struct {
		name, declarations, list, want string
		more                           map[string]string
	}{
		{"by role", byRole, addresses, both, nil},
		{"by label", `web: gyrum.#Hosts & {labels: site: "fra"}`, addresses, "<a=192.0.2.1 lb=lb.example.org>", nil},
		{"all", `web: gyrum.#Hosts`, `for h in web.hosts {h.name}`, "<a b lb off>", nil},
		{"own label", `host: _, web: gyrum.#Hosts & {role: "app", labels: site: host.labels.site}`, addresses + ", host.address", "<a=192.0.2.1 lb.example.org>", nil},
		{"value", `values: site: string | *"ams", web: gyrum.#Hosts & {labels: site: values.site}`, addresses, "<b=2001:db8::2>", nil},
		{"two, one hidden", byRole + `, _self: gyrum.#Hosts & {role: "lb"}`, "_self.hosts[0].name, web.hosts[1].labels.site", "<lb ams>", nil},
		{"only three fields", byRole, `for k, _ in web.hosts[0] {k}`, "<name labels address>", nil},
		{"optional", `web: gyrum.#Hosts & {labels: site: "", optional: true}`, addresses, "<>", nil},
		{"pool", byRole, addresses, both, record("roles: [app]\npool: {expire_after: 1h}\n")},
		{"an ordinary field", `web: {role: "app", hosts: [{name: "x", address: "y"}]}`, addresses, "<x=y>", record("roles: [")},

		{"empty", `web: gyrum.#Hosts & {role: "app", labels: site: "Fra"}`, addresses, "lb.cue:3: web: no host has the role app and the label site=Fra", nil},
		{"unknown role", `web: gyrum.#Hosts & {role: "apps", optional: true}`, addresses, "there is no role apps; did you mean", nil},
		{"empty role", `web: gyrum.#Hosts & {role: ""}`, addresses, "web.role", nil},
		{"unknown criterion", `web: gyrum.#Hosts & {roles: "app"}`, addresses, "are role, labels and optional", nil},
		{"criterion beside the definition", `web: {gyrum.#Hosts, roles: "app"}`, addresses, "are role, labels and optional", nil},
		{"missing own label", `host: _, web: gyrum.#Hosts & {labels: rack: host.labels.rack}`, addresses, "hosts/lb.yaml:4: labels.rack", nil},
		{"missing own label as the role", `host: _, web: gyrum.#Hosts & {role: host.labels.rack}`, addresses, "hosts/lb.yaml:4: labels.rack", nil},
		{"undecided condition", `host: _, web: gyrum.#Hosts & {if host.labels.rack == "" {role: "app"}}`, addresses, "hosts/lb.yaml:4: labels.rack", nil},
		{"nested", "x: " + byRole, `for h in x.web.hosts {h.name}`, "top-level field", nil},
		{"missing address", byRole, addresses, "address is missing in hosts/c.yaml", record("roles: [app]\n")},
		{"missing label", byRole, `for h in web.hosts {h.labels.rack}`, "rack is missing in hosts/b.yml", nil},
		{"private field", byRole, `for h in web.hosts {h.ssh}`, "has only name, address", nil},
		{"broken record", byRole, addresses, "hosts/c.yaml:", record("roles: [app")},
		{"mistyped role", byRole, addresses, "hosts/c.yaml:2:", record("roles: [ap]\n")},
		{"misplaced record", byRole, addresses, "hosts/web/c.yaml", map[string]string{"hosts/web/c.yaml": "name: c\nroles: [app]\n"}},
		{"invalid address", byRole, addresses, "is not an IP address", record("roles: [app]\naddress: 192.0.2.256\n")},
		{"address with a port", byRole, addresses, "without a port", record("roles: [app]\naddress: c:80\n")},
	} {
		t.Run(c.name, func(t *testing.T) {
			texts := fleet(c.declarations, c.list)
			maps.Copy(texts, c.more)
			if got := rendered(openFleet(t, writeFleet(t, texts), Direct{}), "lb"); !strings.Contains(got, c.want) {
				t.Errorf("want %s in:\n%s", c.want, got)
			}
		})
	}
}

func TestAHostReceivesOnlyWhatItsRolesRender(t *testing.T) {
	p, found := openFleet(t, writeFleet(t, fleet(byRole, addresses)), Direct{}).Host("lb")
	if p == nil {
		t.Fatal(found)
	}
	alone, err := p.Alone(time.Now(), nil)
	if text := fmt.Sprintf("%s", alone); err != nil || len(alone) != 2 || !strings.Contains(text, "192.0.2.1") ||
		strings.Contains(text, "192.0.2.99") || strings.Contains(text, "rack") || strings.Contains(text, "address") {
		t.Errorf("%s, %v", text, err)
	}
}

func TestAnotherRecordChangesTheCachedPlanAndTheRevision(t *testing.T) {
	dir, cached := writeFleet(t, fleet(byRole, addresses)), evaluate.Cached(t.TempDir(), Direct{})
	for _, step := range []struct {
		script, want string
		dirty        bool
	}{
		{"git init -q; git add .; git -c user.name=a -c user.email=a@example.org commit -qm first", "<a=192.0.2.1 b=2001:db8::2>", false},
		{"echo '{name: c, roles: [app], address: c}' >hosts/c.yaml", " c=c>", true},
		{"rm hosts/c.yaml hosts/b.yml", "<a=192.0.2.1>", true},
	} {
		cmd := exec.Command("sh", "-ec", step.script)
		cmd.Dir = dir
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatal(err, string(out))
		}
		c := openFleet(t, dir, cached)
		if got := rendered(c, "lb"); !strings.Contains(got, step.want) {
			t.Fatalf("after %s: %s", step.script, got)
		}
		for host, want := range map[string]bool{"lb": step.dirty, "a": false} {
			p, _ := c.Host(host)
			if got := p.Revision(c.Commit()); strings.HasSuffix(got, "+dirty") != want {
				t.Errorf("after %s, %s has the revision %s", step.script, host, got)
			}
		}
	}
}

func TestGroupsDoNotShareAManifest(t *testing.T) {
	texts := fleet(`values: site: string | *"ams", web: gyrum.#Hosts & {role: "app", labels: site: values.site}`, addresses)
	texts["catalog.yaml"] = "groups: [{where: {site: fra}, values: {lb: {site: fra}}}]\n"
	texts["hosts/plain.yaml"] = "{name: plain, roles: [lb]}"
	texts["hosts/own.yaml"] = "{name: own, roles: [lb], values: {lb: {site: fra}}}"
	c := openFleet(t, writeFleet(t, texts), Direct{})
	for host, want := range map[string]string{"lb": "<a=", "plain": "<b=", "own": "<a="} {
		if got := rendered(c, host); !strings.Contains(got, want) {
			t.Errorf("%s: %s", host, got)
		}
	}
}

// counting counts the bytes of selected hosts that CUE evaluates.
type counting struct {
	Direct
	bytes atomic.Int64
}

func (c *counting) Evaluate(hosts []evaluate.Host) [][]evaluate.Result {
	for _, h := range hosts {
		for _, task := range h.Tasks {
			for _, selected := range task.Selected {
				c.bytes.Add(int64(len(selected)))
			}
		}
	}
	return c.Direct.Evaluate(hosts)
}

var largeSelections = map[string]string{
	"all":  `web: gyrum.#Hosts & {role: "lb"}`,
	"site": `host: _, web: gyrum.#Hosts & {role: "lb", labels: site: host.labels.site}`,
}

// largeFleet writes a catalog in which n hosts, five at each site, select other hosts.
func largeFleet(t testing.TB, declarations string, n int) string {
	texts := fleet(declarations, addresses)
	for i := range n {
		texts[fmt.Sprintf("hosts/h%05d.yaml", i)] = fmt.Sprintf("{name: h%05d, roles: [lb], address: h%05[1]d.example.org, labels: {site: s%05d}}", i, i/5)
	}
	return writeFleet(t, texts)
}

func TestSelectionsGrowLinearly(t *testing.T) {
	for name, declarations := range largeSelections {
		work := func(n int) int64 {
			e := &counting{}
			if found := openFleet(t, largeFleet(t, declarations, n), e).Validate(); len(found) > 0 {
				t.Fatal(found)
			}
			return e.bytes.Load()
		}
		if small, large := work(60), work(240); small == 0 || large > 4*small {
			t.Errorf("%s: CUE evaluates %d bytes for 60 hosts and %d for 240", name, small, large)
		}
	}
}

func BenchmarkSelections(b *testing.B) {
	program := filepath.Join(built.Programs(b, "gyrum-eval"), "gyrum-eval")
	for name, declarations := range largeSelections {
		for _, n := range []int{1000, 10000} {
			b.Run(fmt.Sprint(name, "/", n), func(b *testing.B) {
				dir := largeFleet(b, declarations, n)
				for b.Loop() {
					if found := openFleet(b, dir, &evaluate.Program{Path: program}).Validate(); len(found) > 0 {
						b.Fatal(found[0])
					}
				}
			})
		}
	}
}
