package hosts

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gyrum.ai/internal/util/poll"
	"gyrum.ai/tools/tests/realhost"
)

// managed is a host that has the program and a catalog for the host t.
type managed struct {
	*realhost.Host
	t       testing.TB
	catalog string // the folder that the host sees as /c
}

// boot starts a host. Its plugins are already compiled, which saves some seconds. Its role t has no resources yet.
func boot(t testing.TB, binds ...realhost.Bind) *managed {
	t.Helper()
	return bare(t, append(binds, ownCache(t))...)
}

// bare starts a host on which gyrum has never run.
func bare(t testing.TB, binds ...realhost.Bind) *managed {
	t.Helper()
	return bareWith(t, nil, binds...)
}

// bareWith is bare for a recipe other than the default one.
func bareWith(t testing.TB, recipe *realhost.Recipe, binds ...realhost.Bind) *managed {
	t.Helper()
	m := &managed{t: t, catalog: t.TempDir()}
	if err := os.Chmod(m.catalog, 0o755); err != nil {
		t.Fatal(err)
	}
	m.put("hosts/t.yaml", "name: t\nroles: [t]\n")
	m.resources("")
	m.Host = realhost.Boot(t, realhost.Options{Hostname: "t", Recipe: recipe, Binds: append([]realhost.Bind{
		{Outside: m.catalog, Inside: "/c", Writable: true},
		{Outside: program, Inside: "/opt/gyrum"},
	}, binds...)})
	return m
}

// in returns the same host for a subtest. Failures then belong to the subtest.
func (m *managed) in(t *testing.T) *managed {
	return &managed{Host: m.Host.In(t), t: t, catalog: m.catalog}
}

// put writes a file into the catalog.
func (m *managed) put(name, text string) {
	m.t.Helper()
	path := filepath.Join(m.catalog, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		m.t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		m.t.Fatal(err)
	}
}

// resources replaces the resources of the host by a YAML list.
func (m *managed) resources(list string) {
	m.t.Helper()
	if strings.TrimSpace(list) == "" {
		list = " []\n"
	} else {
		list = "\n" + indent(list)
	}
	m.put("host-roles/t.yaml", "role: t\nversion: 1\ndescription: what the test declares; some of its commands have no lasting mark\n"+
		"requires: []\nmutually_exclusive: []\nresources:"+list)
}

// indent removes the tabs that a list has in Go source code, and indents it as YAML.
func indent(list string) string {
	list = strings.Trim(list, "\n\t")
	var b strings.Builder
	for line := range strings.Lines(list) {
		b.WriteString("  " + strings.ReplaceAll(strings.TrimLeft(line, "\t"), "\t", "  "))
	}
	return strings.TrimSuffix(b.String(), "\n") + "\n"
}

// prober makes the worked example gyrum-prober the only role of the host.
func (m *managed) prober() {
	m.t.Helper()
	text, err := readRepository("host-roles/gyrum-prober.yaml")
	if err != nil {
		m.t.Fatal(err)
	}
	m.put("host-roles/gyrum-prober.yaml", string(text))
	m.put("hosts/t.yaml", "name: t\nroles: [gyrum-prober]\n")
	if err := os.Remove(filepath.Join(m.catalog, "host-roles", "t.yaml")); err != nil {
		m.t.Fatal(err)
	}
}

// command returns the command line of a gyrum command.
func command(verb string, flags ...string) []string {
	return append([]string{"gyrum", verb, "--catalog", "/c", "--host", "t"}, flags...)
}

// gyrum runs a gyrum command with JSON output.
func (m *managed) gyrum(verb string, flags ...string) outcome {
	m.t.Helper()
	return m.read(m.Run(command(verb, append([]string{"-o", "json"}, flags...)...)...))
}

func (m *managed) check(flags ...string) outcome {
	m.t.Helper()
	return m.gyrum("check", flags...)
}

// apply runs an apply that confirms its plan itself, as a timer would.
func (m *managed) apply(flags ...string) outcome {
	m.t.Helper()
	return m.gyrum("apply", append([]string{"--auto-confirm"}, flags...)...)
}

// converge runs an apply and asserts that the host then has the declared state.
func (m *managed) converge() outcome {
	m.t.Helper()
	o := m.apply()
	if o.code != 0 {
		m.t.Fatalf("apply does not converge: %s", o)
	}
	if c := m.check(); c.code != 0 || c.drifted() != "" {
		m.t.Fatalf("check after apply: %s", c)
	}
	return o
}

// unit writes a unit file that gyrum does not manage.
func (m *managed) unit(name, text string) {
	m.t.Helper()
	m.Write("/etc/systemd/system/"+name, text)
	m.Shell("systemctl daemon-reload")
}

// property returns a property of a unit.
func (m *managed) property(unit, name string) string {
	m.t.Helper()
	return m.Shell(fmt.Sprintf("systemctl show -P %s -- '%s'", name, unit))
}

// active returns systemd's name of the run state.
func (m *managed) active(unit string) string {
	m.t.Helper()
	return m.property(unit, "ActiveState")
}

// enabled returns systemd's name of the enable state.
func (m *managed) enabled(unit string) string {
	return strings.TrimSpace(m.Run("systemctl", "is-enabled", "--", unit).Stdout)
}

// await waits until a shell condition is true on the host.
func (m *managed) await(condition string) {
	m.t.Helper()
	m.Await(condition)
}

// awaitState waits until a unit has the run state.
func (m *managed) awaitState(unit, state string) {
	m.t.Helper()
	if !poll.Until(func() bool { return m.active(unit) == state }) {
		m.t.Fatalf("%s does not become %s: %s", unit, state, m.Run("systemctl", "status", "--", unit))
	}
}
