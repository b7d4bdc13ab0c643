package realhost

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"
)

var buildRoot = flag.Bool("build-root", false, "build the root file system before the tests")

func TestMain(m *testing.M) {
	if why := Missing(); why != "" {
		fmt.Println("skipped: real hosts:", why)
		return
	}
	if flag.Parse(); *buildRoot {
		if _, err := Base().Build(context.Background()); err != nil {
			fmt.Println(err)
			os.Exit(1)
		}
	}
	os.Exit(m.Run())
}

func TestHostIsAWholeDebian(t *testing.T) {
	t.Parallel()
	h := Boot(t, Options{Hostname: "bare"})
	if got := h.Shell("hostname"); got != "bare" {
		t.Errorf("hostname %q", got)
	}
	if got := h.Shell("apt-get install -y -qq gyrum-prober=1.0-1 >/dev/null 2>&1; dpkg-query -W -f='${Version} ${Status}' gyrum-prober"); got != "1.0-1 install ok installed" {
		t.Errorf("package: %q", got)
	}
	h.Shell("systemctl enable -q --now gyrum-prober.service; systemctl is-active -q gyrum-prober.service")
	if r := h.Run("sh", "-c", "kill -9 $$"); r.Code != 128+9 {
		t.Errorf("a command that a signal ended: %s", r)
	}
	h.Publish(Deb{Name: "made-up", Version: "3.1"})
	h.Shell("apt-get install -y -qq made-up >/dev/null 2>&1; dpkg-query -W made-up")
}

func TestACommandThatExceedsItsLimitSaysSo(t *testing.T) {
	t.Parallel()
	h := Boot(t, Options{})

	h.Allow(time.Second)
	defer h.Allow(Timeout)

	r := h.Run("sleep", "infinity")
	if !strings.Contains(r.Stderr, "it ran for more than 1s") {
		t.Errorf("the result does not name the limit: %s", r)
	}
}

func TestSnapshotSeesEveryChange(t *testing.T) {
	t.Parallel()
	h := Boot(t, Options{})
	h.Shell("mkdir /t; for f in kept written touched chmodded replaced removed linked; do echo old >/t/$f; done; ln -s kept /t/link; sleep 0.1")
	before := h.Snapshot("/t")
	if changes := before.Changes(h.Snapshot("/t")); len(changes) != 0 {
		t.Errorf("nothing happened, but the snapshot shows changes: %v", changes)
	}
	h.Shell(`cd /t; cat kept; echo new >written; touch touched; chmod 600 chmodded; cp -p replaced x; mv x replaced; rm removed; ln linked other; ln -sf written link`)
	changes := before.Changes(h.Snapshot("/t"))
	var names []string
	for _, line := range changes {
		name, _, _ := strings.Cut(line, ":")
		names = append(names, name)
	}
	if got, want := strings.Join(names, " "), "/t /t/chmodded /t/link /t/linked /t/other /t/removed /t/replaced /t/touched /t/written"; got != want {
		t.Errorf("changes of %q, want %q\n%s", got, want, strings.Join(changes, "\n"))
	}
}

func TestPowerCutKeepsFiles(t *testing.T) {
	t.Parallel()
	h := Boot(t, Options{})
	h.Write("/etc/left-behind", "x\n")
	first := h.Shell("cat /proc/sys/kernel/random/boot_id; systemctl show -p InvocationID dbus.service")
	h.PowerCut()
	h.PowerOn()
	if got := h.Shell("cat /etc/left-behind"); got != "x" {
		t.Errorf("after the power cut: %q", got)
	}
	if h.Shell("cat /proc/sys/kernel/random/boot_id; systemctl show -p InvocationID dbus.service") == first {
		t.Error("the host did not boot again")
	}
}

func TestHostsOfANetworkReachEachOther(t *testing.T) {
	t.Parallel()
	network := NewNetwork(t)
	a, b := Boot(t, Options{Network: network}), Boot(t, Options{Network: network})
	b.Write("/etc/systemd/system/hello.socket", "[Socket]\nListenStream="+b.Address()+":7000\nAccept=yes\n")
	b.Write("/etc/systemd/system/hello@.service", "[Service]\nExecStart=/bin/echo hello\nStandardOutput=socket\n")
	b.Shell("systemctl daemon-reload; systemctl start hello.socket")
	if got := a.Run("bash", "-c", "exec 3<>/dev/tcp/"+b.Address()+"/7000; cat <&3").Stdout; got != "hello\n" {
		t.Errorf("from the other host: %q", got)
	}
}

func TestACgroupCountsProcessesThatNobodyWaitsFor(t *testing.T) {
	t.Parallel()
	cgroup, err := NewCgroup()
	if err != nil {
		t.Fatal(err)
	}
	// The orphan spins until the kernel ends it after a second of CPU time. The pipe stays open until then.
	cmd := exec.Command("sh", "-c", `(ulimit -c 0; ulimit -t 1; while :; do :; done) & sleep infinity >/dev/null 2>&1 & echo $!`)
	cgroup.Contain(cmd)
	sleeper, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}
	cpu, err := cgroup.CPU()
	if err != nil || cpu < time.Second/2 {
		t.Errorf("the cgroup has counted %v: %v", cpu, err)
	}
	err = cgroup.Remove()
	commandLine, _ := os.ReadFile("/proc/" + strings.TrimSpace(string(sleeper)) + "/cmdline")
	if err != nil || len(commandLine) > 0 {
		t.Errorf("after the removal of the cgroup, %q still runs: %v", commandLine, err)
	}
}

func TestDebiansPackagesAreStoredUncompressed(t *testing.T) {
	t.Parallel()
	recipe := Base()
	recipe.Archive = []string{"nginx", "openssh-server", "sudo"}
	h := Boot(t, Options{Recipe: &recipe})
	h.Shell("head -c 200 /srv/repo/sudo_*.deb | grep -aq 'control.tar '; apt-get install -y -qq sudo >/dev/null 2>&1; sudo -u nobody true")
}
