package discover

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"gyrum.ai/app/discover/role"
	"gyrum.ai/engine"
	"gyrum.ai/engine/apply"
	"gyrum.ai/engine/catalog/lint"
	"gyrum.ai/engine/host"
	"gyrum.ai/engine/host/hosttest"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/plan"
	"gyrum.ai/engine/plugin"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/built"
)

// adoptAll is how the tests adopt a machine. A new catalog must pass lint, converge on a blank host in memory, and have no warning there.
func adoptAll(t *testing.T, m *Machine, known Declared) *Survey {
	t.Helper()
	if isNew(known) {
		roles := m.Survey(known).InApplyOrder() // writing them changes them
		dir := lintedCatalog(t, roles)
		expectConvergence(t, dir, roles, blankHost(m, roles))
	}
	return m.Survey(known)
}

// adoptSome is adoptAll for single resources. Their catalog need not describe a whole host, so it only has to pass lint.
func adoptSome(t *testing.T, m *Machine, ids []string, role string, known Declared) ([]*Role, error) {
	t.Helper()
	roles, err := m.Take(ids, role, known)
	if err == nil && isNew(known) {
		lintedCatalog(t, roles)
	}
	return m.Take(ids, role, known)
}

func isNew(known Declared) bool {
	return known.Has == nil && len(known.Paths)+len(known.Resources) == 0
}

var builtInTypes = sync.OnceValues(func() (*plugin.Store, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		cache = os.TempDir()
	}
	return engine.OpenPlugins(os.DirFS("../../plugins/dist"), filepath.Join(cache, "gyrum-package-tests"), nil) // as in app/change/changetest
})

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// lintedCatalog writes the roles of the host t into a new catalog, and returns its directory.
func lintedCatalog(t *testing.T, roles []*Role) string {
	t.Helper()
	built.NeedModules(t)
	dir := t.TempDir()
	root := must(os.OpenRoot(dir))
	defer root.Close()
	err := root.WriteFile("catalog.yaml", []byte("strict: true\n"), 0o644)
	var names []string
	for _, r := range roles {
		err = errors.Join(err, Write(root, r))
		names = append(names, r.Name)
	}
	if err = errors.Join(err, role.AddRoles(root, "t", names)); err != nil {
		t.Fatal(err)
	}
	must(Excuse(root, roles))
	c := must(engine.OpenCatalog(dir, must(builtInTypes())))
	defer c.Close()
	for _, finding := range must(lint.Catalog(c.Catalog, lint.Options{})) {
		t.Errorf("the new catalog fails lint: %s", finding)
	}
	return dir
}

// modelTypes are those that a host in memory can apply.
var modelTypes = []string{"package", "group", "user", "membership", "ssh_key", "directory", "file", "env", "symlink", "line", "cron_job", "systemd_unit"}

func expectConvergence(t *testing.T, dir string, roles []*Role, blank *hosttest.Host) {
	t.Helper()
	built.NeedModules(t)
	root := must(os.OpenRoot(dir))
	defer root.Close()
	var selection plan.Selection
	for _, r := range roles {
		for i, x := range r.Resources { // the model runs no programs
			r.Resources[i].Given = slices.DeleteFunc(x.Given, func(f role.Field) bool { return f.Name == "validate" || f.Name == "health" })
			if x.Type != "" && !slices.Contains(modelTypes, x.Type) {
				selection.Skip = append(selection.Skip, x.Type)
			}
		}
		if err := root.WriteFile("host-roles/"+r.Name+".yaml", r.YAML(), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	config := engine.Config{Catalog: dir, Host: "t", Store: must(builtInTypes()), Machine: model{blank}, Locker: noLock{}, Clock: blank.FS.Now}
	e := must(engine.Open(config))
	defer e.Close()
	result := must(e.Apply(t.Context(), engine.ApplyOptions{Selection: selection, Settings: apply.Settings{AutoConfirm: true}}))
	for _, it := range result.Executed.Items {
		if it.Result != nil && (it.Result.Status == drift.Failed || it.Result.Status == drift.Blocked) {
			t.Errorf("the first apply to a blank host fails: %s: %s %s", it.Resource.ID, it.Reason.Text, it.Result.Error)
		}
	}
	if result.ExitCode() != 0 {
		t.Fatalf("the first apply to a blank host does not converge: %v", result.Err)
	}
	after := must(engine.Open(config))
	defer after.Close()
	for _, it := range must(after.Check(t.Context(), engine.CheckOptions{Selection: selection})).Items {
		t.Errorf("the first check reports %s: %s", it.Resource.ID, it.Reason.Text)
	}
}

// blankHost returns a fresh installation that can install the machine's packages. Their directories and units exist only then.
func blankHost(m *Machine, roles []*Role) *hosttest.Host {
	h := hosttest.NewHost()
	for _, dir := range strings.Fields("/etc/default /etc/apt/apt.conf.d /etc/apt/sources.list.d /etc/cron.d /etc/sysctl.d /etc/tmpfiles.d " +
		"/home /opt /root /srv /usr/local/bin /usr/local/lib /usr/local/sbin /usr/local/share /var/log /var/spool") {
		h.FS.AddDir(dir, 0o755, 0, 0)
	}
	h.FS.AddFile("/bin/date", "", 0o755)
	const unitText = "[Service]\nExecStart=/bin/daemon\n[Install]\nWantedBy=multi-user.target\n"
	shipped := map[*pkg]map[string]string{}
	for _, of := range m.packages {
		shipped[of] = map[string]string{}
	}
	for path, owners := range m.owners {
		info, err := m.stat(path)
		for _, of := range owners {
			switch {
			case strings.HasPrefix(path, "/lib/systemd/system/"):
				shipped[of]["/usr"+path] = unitText
			case err == nil && info.IsDir():
				shipped[of][filepath.Join(path, ".shipped")] = ""
			case err == nil:
				shipped[of][path] = "shipped\n"
				if f := m.look(path); f != nil && slices.ContainsFunc(roles, func(r *Role) bool { return r.editsLinesOf(path) }) {
					shipped[of][path] = string(m.original(f).raw)
				}
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(m.packages)) {
		of := m.packages[name]
		needs := slices.DeleteFunc(slices.Clone(of.Depends), func(other string) bool { return m.packages[other] == nil })
		h.Packages.Offer(hosttest.Package{Name: name, Version: "1", Depends: needs, Files: shipped[of]})
		if of.base {
			h.Packages.Set(name, "1")
			for path, text := range shipped[of] {
				h.FS.AddFile(path, text, 0o644)
			}
		}
	}
	h.FS.AddFile("/etc/group", systemGroups(m, roles), 0o644)
	for _, r := range roles {
		for path, value := range r.Secrets {
			h.Secrets["file:"+path] = string(value)
		}
	}
	return h
}

func (r *Role) editsLinesOf(path string) bool {
	return slices.ContainsFunc(r.Resources, func(x Resource) bool { return x.Type == "line" && x.path() == path })
}

// systemGroups returns /etc/group with the groups that come with Debian or its packages.
func systemGroups(m *Machine, roles []*Role) (text string) {
	for _, g := range m.accounts.groups {
		isDeclared := func(r *Role) bool {
			return slices.ContainsFunc(r.Resources, func(x Resource) bool { return x.ID() == "group:"+g.name || x.ID() == "user:"+g.name })
		}
		if !slices.ContainsFunc(roles, isDeclared) {
			text += fmt.Sprintf("%s:x:%d:\n", g.name, g.gid)
		}
	}
	return text
}

// model is a host in memory as an engine sees it.
type model struct{ *hosttest.Host }

func (m model) Reading() host.ReadConfig {
	read, _ := m.Configs()
	return read
}

func (m model) Writing() host.WriteConfig {
	_, write := m.Configs()
	return write
}

func (model) Close() {}

type noLock struct{ journal.KernelLock }

func (noLock) Lock(string, journal.Owner) (func() error, error) {
	return func() error { return nil }, nil
}
