package packaging

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// TestTheExamplesOfTheTypesOverSSH applies the examples on the pages of the types to a blank host,
// as a user with sudo.
func TestTheExamplesOfTheTypesOverSSH(t *testing.T) {
	t.Parallel()
	l := newRouteLab(t)
	l.addSSH()
	l.applyExamples()
}

// TestEveryRoute applies those examples locally, over SSH and through a hub, and compares the three
// hosts.
func TestEveryRoute(t *testing.T) {
	t.Parallel()
	l := newRouteLab(t)
	l.addHub()
	l.addLocal()
	l.addSSH()
	l.applyExamples()
	l.compareHosts()
}

// routeLab has an operator's machine with a catalog, and a host for each route.
type routeLab struct {
	t        *testing.T
	examples []*example
	network  *realhost.Network
	registry *realhost.Registry
	web      *web
	catalog  string // the directory that the operator and a local apply see as /srv/catalog
	operator *realhost.Host
	routes   []route
}

// route is a way to bring the catalog to a host.
type route struct {
	name string
	// record is the host's name in the catalog. To join a hub, it must be the hostname.
	record string
	host   *realhost.Host
	// runner is the machine that runs apply, and then check. Both scripts must succeed.
	runner       *realhost.Host
	apply, check string
	// hasKey is set if the host decrypts secrets itself.
	hasKey bool
}

const operatorInCatalog = "cd /srv/catalog; export GYRUM_HUB=$(cat /srv/hub 2>/dev/null || true); "

// routeRecipe is a Debian with sshd, sudo and certificates, which can install the packages of the
// examples.
func routeRecipe(installed ...string) *realhost.Recipe {
	r := realhost.Library(append([]string{"openssh-server", "sudo", "ca-certificates"}, installed...)...)
	r.Archive = append(r.Archive, "cron", "kmod", "locales", "mariadb-server", "postfix", "slapd",
		"ssl-cert", "tzdata", "ufw", "vim")
	return &r
}

func newRouteLab(t *testing.T) *routeLab {
	l := &routeLab{t: t, examples: readExamples(t), network: realhost.NewNetwork(t), registry: realhost.NewRegistry(t),
		web: newWeb(t), catalog: t.TempDir()}
	err := os.Chmod(l.catalog, 0o755)
	if err != nil {
		t.Fatal(err)
	}

	l.operator = realhost.Boot(t, realhost.Options{Recipe: routeRecipe("git"), Hostname: "operator", Network: l.network,
		Binds: []realhost.Bind{
			{Outside: work, Inside: "/w"}, {Outside: l.catalog, Inside: "/srv/catalog", Writable: true},
		}})
	l.web.serve(t, l.operator)
	l.operator.Shell(copyCache + "dpkg -i " + file(newer))
	l.operator.Write("/root/.ssh/config", "StrictHostKeyChecking accept-new\n")
	return l
}

// applyTimeout only ends an apply that hangs. The first one installs hundreds of packages.
const applyTimeout = "25m"

// bootBlank starts a host. All have the same hostname, because packages write it into their
// configuration.
func (l *routeLab) bootBlank() *realhost.Host {
	h := realhost.Boot(l.t, realhost.Options{Recipe: routeRecipe(), Hostname: "blank", Network: l.network,
		Containers: true, Registry: l.registry,
		Binds: []realhost.Bind{{Outside: work, Inside: "/w"}, {Outside: l.catalog, Inside: "/srv/catalog"}}})
	l.web.serve(l.t, h)

	h.Write("/home/admin/.ssh/authorized_keys", l.operator.Shell(`cd ~/.ssh
		test -e id_ed25519 || ssh-keygen -q -t ed25519 -N '' -f id_ed25519; cat id_ed25519.pub`))
	h.Write("/etc/sudoers.d/admin", "admin ALL=(ALL) NOPASSWD: ALL\n")
	h.Shell(copyCache + "useradd -p '*' -s /bin/bash admin; chown -R admin: /home/admin")
	return h
}

func (l *routeLab) addSSH() {
	l.routes = append(l.routes, route{name: "SSH", record: "remote", host: l.bootBlank(), runner: l.operator,
		apply: "gyrum ssh apply remote --auto-confirm", check: "gyrum ssh check remote"})
}

func (l *routeLab) addLocal() {
	h := l.bootBlank()
	key := h.Shell("dpkg -i " + file(newer) + " >/dev/null; gyrum secret key")
	r := route{name: "local", record: "local", host: h, runner: h, hasKey: true,
		apply: "gyrum apply --catalog . --host local --auto-confirm", check: "gyrum check --catalog . --host local"}
	l.routes = append(l.routes, r)

	l.assign(r, nil)
	l.operate("gyrum secret rekey --trust local=" + key)
}

// addHub starts a hub on the operator's machine, which creates the operator's key. So it comes
// before other routes.
func (l *routeLab) addHub() {
	(&rolloutLab{t: l.t, hub: l.operator}).startHub("")
	h := l.bootBlank()
	r := route{name: "hub", record: h.Name(), host: h, runner: l.operator, hasKey: true,
		apply: "gyrum fleet publish; gyrum fleet approve " + h.Name() + " --yes --wait --soak 1s",
		check: "ssh admin@" + h.Address() + " sudo gyrum check; gyrum fleet status " + h.Name()}
	l.routes = append(l.routes, r)

	l.assign(r, nil)
	h.Shell("dpkg -i " + file(newer))
	h.Shell(l.operate("gyrum fleet publish >&2; gyrum fleet invite " + h.Name()))
}

// write writes a file of the catalog.
func (l *routeLab) write(name, text string) {
	l.t.Helper()
	path := filepath.Join(l.catalog, name)
	err := os.MkdirAll(filepath.Dir(path), 0o755)
	if err == nil {
		err = os.WriteFile(path, []byte(text), 0o644)
	}
	if err != nil {
		l.t.Fatal(err)
	}
}

// operate runs a script of the operator in the catalog.
func (l *routeLab) operate(script string) string {
	l.t.Helper()
	return l.operator.Shell(operatorInCatalog + script)
}

func (l *routeLab) applyExamples() {
	l.writeRoles(l.examples)

	for _, together := range l.schedule(l.examples) {
		l.t.Log("apply", rolesOf(together))
		for _, r := range l.routes {
			l.assign(r, together)
			r.prepare(together)
		}
		if slices.ContainsFunc(l.routes, func(r route) bool { return r.hasKey }) {
			l.operate("gyrum secret rekey || test $? = 2") // the host of the SSH route has no key
		}

		l.onEachRoute(func(r route) string { return r.apply })
		l.onEachRoute(func(r route) string { return r.check })
		for _, r := range l.routes {
			l.prove(r, together)
		}
	}
}

func (r route) prepare(examples []*example) {
	for _, e := range examples {
		script := e.preparation()
		if script != "" {
			r.host.Shell(script)
		}
	}
}

// onEachRoute runs a script of each route at the same time, and ends the test if one fails.
func (l *routeLab) onEachRoute(script func(route) string) {
	var started []*realhost.Process
	for _, r := range l.routes {
		started = append(started, r.runner.Start("timeout", applyTimeout, "sh", "-ec", operatorInCatalog+script(r)))
	}

	var failures []string
	for i, r := range l.routes {
		result := started[i].Wait()
		if result.Code != 0 {
			failures = append(failures, script(r)+": "+result.String())
		}
	}
	if len(failures) > 0 {
		l.t.Fatal(strings.Join(failures, "\n"))
	}
}

// prove runs the proofs of examples on a route's host.
func (l *routeLab) prove(r route, examples []*example) {
	for _, e := range examples {
		if e.proof == "" {
			continue
		}
		result := r.host.Try("cd /; set -e; " + e.proof)
		if result.Code != 0 {
			l.t.Errorf("%s has not had its effect by the route %s: %s: %s", e.role, r.name, e.proof, result)
		}
	}
}
