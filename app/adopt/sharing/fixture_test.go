package sharing

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/app/discover/role"
	"gyrum.ai/engine"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/plugin"
	"gyrum.ai/internal/util/built"
	"gyrum.ai/plugins"
)

// fixture is a catalog into which hosts are adopted.
type fixture struct {
	t       *testing.T
	dir     string
	modules *plugin.Store
	// wanted has the views that each host had with a role of its own, by id.
	wanted map[string]map[string]string
}

func newFixture(t *testing.T) *fixture {
	built.NeedModules(t)
	f := &fixture{t: t, dir: t.TempDir(), wanted: map[string]map[string]string{}}

	var err error
	f.modules, err = engine.OpenPlugins(plugins.Modules(), "", nil)
	f.must(err)
	t.Cleanup(func() { f.modules.Close() })
	return f
}

func (f *fixture) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *fixture) host(name string, added ...string) Host {
	return Host{Name: name, Catalog: f.dir, Modules: f.modules, New: added}
}

func (f *fixture) put(name, content string) {
	f.must(os.MkdirAll(filepath.Dir(filepath.Join(f.dir, name)), 0o755))
	f.must(os.WriteFile(filepath.Join(f.dir, name), []byte(content), 0o644))
}

// files returns all files of the catalog.
func (f *fixture) files() map[string]string {
	all := map[string]string{}
	f.must(fs.WalkDir(os.DirFS(f.dir), ".", func(name string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			raw, _ := os.ReadFile(filepath.Join(f.dir, name))
			all[name] = string(raw)
		}
		return err
	}))
	return all
}

func (f *fixture) contains(name string, parts ...string) {
	f.t.Helper()
	content := f.files()[name]
	for _, part := range parts {
		if !strings.Contains(content, part) {
			f.t.Errorf("%s lacks %q:\n%s", name, part, content)
		}
	}
}

// add writes the role web for a host as adopt does, and returns its name. HOST stands for the
// host's name in the resources and in the files.
func (f *fixture) add(host, resources string, files map[string]string) string {
	name := "web"
	if len(f.wanted) > 0 {
		name += "-" + host
	}

	own := strings.NewReplacer("HOST", host)
	f.put("host-roles/"+name+".yaml", "role: "+name+"\nversion: 1\nresources:\n"+own.Replace(resources))
	for file, content := range files {
		f.put("host-roles/"+name+"/files/"+own.Replace(file), own.Replace(content))
	}
	if strings.Contains(resources, "age:secrets/HOST/key.age") {
		f.put("secrets/"+host+"/key.age",
			"-----BEGIN AGE ENCRYPTED FILE-----\nAAAA\n-----END AGE ENCRYPTED FILE-----\n")
	}

	root, err := os.OpenRoot(f.dir)
	f.must(err)
	defer root.Close()
	f.must(role.AddRoles(root, host, []string{name}))

	f.wanted[host] = f.views(host)
	return name
}

// adopt adds a role for a host and accepts the offer. Every host must keep its resources.
func (f *fixture) adopt(host, resources string, files map[string]string) *Offer {
	f.t.Helper()
	offer, err := f.host(host, f.add(host, resources, files)).Similar()
	f.must(err)
	f.must(offer.Write())

	f.checkViews()
	return offer
}

// merged is adopt for a host whose role must be merged.
func (f *fixture) merged(host, resources string, files map[string]string) {
	f.t.Helper()
	if offer := f.adopt(host, resources, files); len(offer.Merges) != 1 {
		f.t.Fatalf("the role of %s was not merged: %v", host, offer.Apart)
	}
}

func (f *fixture) checkViews() {
	f.t.Helper()
	for _, name := range slices.Sorted(maps.Keys(f.wanted)) {
		if got := f.views(name); !maps.Equal(got, f.wanted[name]) {
			f.t.Fatalf("%s has\n%v\nand had\n%v", name, got, f.wanted[name])
		}
	}
}

func (f *fixture) views(host string) map[string]string {
	f.t.Helper()
	c, err := catalog.Open(f.dir)
	f.must(err)
	defer c.Close()

	plan, found := c.Host(host)
	if plan == nil {
		f.t.Fatal(found)
	}

	views := map[string]string{}
	for _, res := range plan.Resources {
		views[res.ID] = string(res.View)
	}
	return views
}
