package hosts

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

const quadletDir = "/etc/containers/systemd/"

const atBoot = "[Install]\nWantedBy=multi-user.target\n"

// containerQuadlet returns the quadlet of a container with further settings.
func containerQuadlet(name, image, more string) string {
	return "[Container]\nContainerName=" + name + "\nImage=" + image + "\n" + more
}

// handMadeQuadlets are the quadlets of a server. Only an image quadlet can pull from 127.0.0.1.
var handMadeQuadlets = map[string]string{
	"shop.container": containerQuadlet("shop", "localhost:5000/web:1",
		"Network=back.network\nEnvironmentFile=shop.env\n[Unit]\nRequires=store.service\nAfter=store.service\n"+atBoot),
	"shop.env": "COLOR=red\n",
	"data/db.container": containerQuadlet("db", "engine.image",
		"ServiceName=store\nVolume=rows.volume:/rows\nNetwork=back.network\n"+atBoot),
	"data/engine.image":  "[Image]\nImage=127.0.0.1:5000/db:1\nTLSVerify=false\n",
	"data/rows.volume":   "[Volume]\nLabel=size=1\n",
	"back.network":       "[Network]\nLabel=size=1\nDisableDNS=true\n",
	"worker@.container":  containerQuadlet("worker-%i", "localhost:5000/web:1", "Network=none\n"),
	"sleeping.container": containerQuadlet("sleeping", "localhost:5000/web:1", "Network=none\n"),
}

// bootForPodman starts a host that can install Podman, and can pull from a registry.
func bootForPodman(t *testing.T, installed ...string) *managed {
	recipe := realhost.Base()
	if recipe.Suite == "bookworm" {
		t.Skip("runs on trixie only")
	}
	recipe.Archive = []string{"podman", "nftables", "openssh-server", "sudo"}
	recipe.Installed = installed

	m := &managed{t: t, catalog: t.TempDir()}
	if err := os.Chmod(m.catalog, 0o755); err != nil {
		t.Fatal(err)
	}
	m.Host = realhost.Boot(t, realhost.Options{
		Recipe: &recipe, Hostname: "t", Containers: true,
		Network: realhost.NewNetwork(t), Registry: realhost.NewRegistry(t),
		Binds: []realhost.Bind{
			{Outside: m.catalog, Inside: "/c"}, ownCache(t), {Outside: program, Inside: "/opt/gyrum"},
		},
	})
	m.Shell(`mkdir -p /etc/containers/containers.conf.d /etc/containers/registries.conf.d
		printf '[containers]\npids_limit=0\n' >/etc/containers/containers.conf.d/test.conf
		printf '[[registry]]\nlocation="localhost:5000"\ninsecure=true\n' >/etc/containers/registries.conf.d/test.conf
		echo '127.0.0.1 localhost t' >/etc/hosts`)
	return m
}

// runsImages asserts which containers Podman runs, as NAME=IMAGE without the registry.
func (m *managed) runsImages(want string) {
	m.t.Helper()
	m.prints(`podman ps --format '{{.Names}}={{.Image}}' | sed 's,=.*/,=,' | sort | xargs`, want)
}

// followAdvice runs the commands that some patterns find in a report.
func (m *managed) followAdvice(report string, patterns ...string) {
	m.t.Helper()
	for _, pattern := range patterns {
		command := regexp.MustCompile(pattern).FindString(strings.Join(strings.Fields(report), " "))
		if command == "" {
			m.t.Fatalf("the report lacks %q: %s", pattern, report)
		}
		m.Shell(command)
	}
}

// lacksProblem asserts that doctor, after some shell commands, finds nothing but the test host's
// clock.
func (m *managed) lacksProblem(before string) {
	m.t.Helper()
	report := m.Run(asOperator(before + "gyrum ssh doctor")...)
	findings := strings.Count(report.Stdout, "| ! ")
	isOnlyClock := findings == 1 && strings.Contains(report.Stdout, "the clock is not synchronized")
	if report.Code != 0 && !isOnlyClock {
		m.t.Errorf("a problem remains: %s", report)
	}
}

const listContainers = "podman ps -q --no-trunc | sort"

func TestQuadletsAreDeployed(t *testing.T) {
	t.Parallel()
	m := bootForPodman(t, "openssh-server", "sudo")
	m.Shell(sshSetup)
	m.Shell("apt-get -qq update; apt-get -qq install --no-install-recommends podman nftables")
	m.Shell("mkdir -p " + quadletDir + "data")
	for name, text := range handMadeQuadlets {
		m.Write(quadletDir+name, text)
	}
	m.Shell("systemctl daemon-reload; for unit in store shop worker@1; do systemctl start $unit; done")
	m.runsImages("db=db:1 shop=web:1 worker-1=web:1")

	before := m.Shell(listContainers)
	m.operator(0, "mkdir ~/new; cd ~/new; gyrum ssh adopt nopw@t", "in sync")
	m.operator(0, "cd ~/new; gyrum lint && gyrum ssh apply --auto-confirm", "in sync")
	m.prints(listContainers, before)

	t.Run("a blank host is rebuilt", func(t *testing.T) { rebuildQuadlets(m.in(t), bootForPodman(t)) })
	t.Run("declared services", func(t *testing.T) { deployAdoptedQuadlets(m.in(t)) })
	t.Run("undeclared services", func(t *testing.T) { changeUndeclaredQuadlets(m.in(t)) })
}

// rebuildQuadlets applies the adopted roles of the containers to a second host.
func rebuildQuadlets(old, blank *managed) {
	roles := old.Shell("tar czC /home/op/new host-roles | base64 -w0")
	blank.Shell("mkdir /root/c; cd /root/c; echo " + roles + " | base64 -d | tar xz; mkdir hosts; " +
		"echo '{name: t, roles: [system, tools, podman, shop, sleeping, store, worker]}' >hosts/t.yaml")

	blank.exits(0, blank.Try("gyrum apply --catalog /root/c --host t --auto-confirm"))
	blank.runsImages("db=db:1 shop=web:1 worker-1=web:1")
}

func deployAdoptedQuadlets(m *managed) {
	const apply = "cd ~/new; gyrum ssh apply --auto-confirm"
	edit := func(file, old, text string) {
		m.t.Helper()
		const script = "cd ~/new/host-roles; grep -q %q %s && sed -i 's,%[1]s,%[3]s,' %[2]s"
		m.operator(0, fmt.Sprintf(script, old, file, text))
	}

	edit("store.yaml", "db:1", "db:2")
	m.operator(0, apply)
	m.runsImages("db=db:2 shop=web:1 worker-1=web:1")
	m.operator(0, "cd ~/new; gyrum ssh undo t --auto-confirm")
	m.runsImages("db=db:1 shop=web:1 worker-1=web:1")

	edit("shop/files/shop.container", "web:1", "web:2")
	edit("worker.yaml", "web:1", "web:3")
	m.operator(0, apply)
	m.runsImages("db=db:2 shop=web:2 worker-1=web:3")

	// Neither a misspelled tag nor a new definition of a volume or a network restarts anything.
	before := m.Shell(listContainers)
	edit("store.yaml", "db:2", "db:22")
	m.operator(1, apply+" --undo-on lockout", "did not get its image")
	m.prints(listContainers, before)
	edit("store.yaml", "db:22", "db:2")
	m.operator(0, apply)

	before = m.Shell(listContainers)
	edit("store.yaml", "size=1", "size=2")
	edit("podman.yaml", "size=1", "size=2")
	m.operator(0, apply, "keeps its old definition")
	m.prints(listContainers, before)
	report := m.operator(0, "cd ~/new; gyrum ssh check -v")
	m.lacksProblem("cd ~/new; ")

	m.followAdvice(report, "systemctl stop rows-volume.service", "podman volume rm [a-z-]+",
		"systemctl stop back-network.service", "podman network rm [a-z-]+")
	m.Shell("systemctl start shop")
	m.prints("podman volume inspect -f '{{.Labels.size}}' systemd-rows", "2")
	m.prints("podman network inspect -f '{{.Labels.size}}' systemd-back", "2")
	if report := m.operator(0, "cd ~/new; gyrum ssh check -v"); strings.Contains(report, "old definition") {
		m.t.Errorf("the note stays: %s", report)
	}

	rebootServer(m.Host)
	m.Await("systemctl is-active shop")
	m.runsImages("db=db:2 shop=web:2")
}

func changeUndeclaredQuadlets(m *managed) {
	const restart = `systemctl restart( [a-z0-9@-]+\.service)+`
	m.Shell("systemctl start shop worker@1; rm -rf /var/lib/gyrum")
	m.logInAs("nopw@t")
	m.resources("- {type: directory, path: " + quadletDir + "db.container.d}")
	m.operator(0, "gyrum ssh apply --auto-confirm")

	for _, c := range []struct{ resource, advice, want string }{
		{
			storyFile(quadletDir+"data/engine.image", "[Image]\nImage=127.0.0.1:5000/web:1\nTLSVerify=false\n"),
			restart, "db=web:1 shop=web:2 worker-1=web:3",
		},
		{
			storyFile(quadletDir+"db.container.d/image.conf", "[Container]\nImage=localhost:5000/db:1\n"),
			restart, "db=db:1 shop=web:2 worker-1=web:3",
		},
		{
			storyFile(quadletDir+"worker@.container", handMadeQuadlets["worker@.container"]),
			restart, "db=db:1 shop=web:2 worker-1=web:1",
		},
		{
			"- {type: file, path: " + quadletDir + "shop.container, state: absent}",
			"systemctl stop shop.service", "db=db:1 worker-1=web:1",
		},
	} {
		before := m.Shell(listContainers)
		m.resources(c.resource)
		m.operator(2, "gyrum ssh apply --auto-confirm")
		m.prints(listContainers, before)

		m.followAdvice(m.operator(1, "gyrum ssh doctor"), c.advice)
		m.Await(`test -z "$(systemctl list-jobs --no-legend)"`)
		m.runsImages(c.want)
		m.lacksProblem("")
	}

	// A stopped container misses nothing, and a running one does not need its [Install] section.
	m.resources(storyFile(quadletDir+"sleeping.container", containerQuadlet("sleeping", "localhost:5000/web:2", "")) +
		storyFile(quadletDir+"worker@.container", handMadeQuadlets["worker@.container"]+atBoot))
	m.operator(0, "gyrum ssh apply --auto-confirm")
	m.lacksProblem("")
}
