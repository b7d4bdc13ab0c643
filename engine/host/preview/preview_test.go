//go:build linux

package preview

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/host/process"
	"gyrum.ai/internal/system/fsys"
)

func TestMain(m *testing.M) {
	Serve()
	os.Exit(m.Run())
}

func shell(script string) host.CommandSpec {
	return host.CommandSpec{Argv: []string{"/bin/sh", "-c", script}, Env: process.CommandEnv(nil), Timeout: 20 * time.Second}
}

func needNamespaces(t *testing.T) {
	t.Helper()
	if exec.Command("unshare", "--mount", "--net", "--pid", "--fork", "true").Run() != nil {
		t.Skip("needs root and namespaces, to make a copy of the machine")
	}
}

// run returns the standard output of a script that sees the changes. Its last line is the exit status.
func run(t *testing.T, changes []host.PathChange, script string) string {
	t.Helper()
	needNamespaces(t)
	out, err := Run(t.Context(), changes, []host.CommandSpec{shell("exec 2>&1; " + script)})
	if err != nil {
		t.Fatal(err)
	}
	return out[0].Stdout.Head
}

func TestACommandSeesTheChangesInTheirPlaces(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"changed", "removed", "kept", "waiting"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("old "+name+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	got := run(t, []host.PathChange{
		{Path: dir + "/changed", Kind: fsys.KindFile, Content: []byte("new\n"), Mode: 0o640, UID: 3, GID: 4},
		{Path: dir + "/removed"},
		{Path: dir + "/d", Kind: fsys.KindDirectory, Mode: 0o2711},
		{Path: dir + "/d/made", Kind: fsys.KindFile, Content: []byte("made\n"), Mode: 0o4755},
		{Path: dir + "/link", Kind: fsys.KindSymlink, Target: "d/made"},
		{Path: dir + "/placed", From: dir + "/waiting"},
	}, "cd "+dir+"; cat changed kept link placed; stat -c '%n %a %u %g' changed d d/made; ls removed")
	want := "new\nold kept\nmade\nold waiting\nchanged 640 3 4\nd 2711 0 0\nd/made 4755 0 0\nls: cannot access 'removed'"
	if !strings.HasPrefix(got, want) {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	if raw, err := os.ReadFile(dir + "/changed"); err != nil || string(raw) != "old changed\n" {
		t.Errorf("the machine's own file has now %q, %v", raw, err)
	}
}

// Each script tries to change something that is not the copy's. It succeeds if it prints "out".
func TestACommandCannotLeaveTheCopy(t *testing.T) {
	dir := t.TempDir()
	listener, err := net.Listen("unix", dir+"/socket")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	go func() {
		for {
			c, err := listener.Accept()
			if err != nil {
				return
			}
			_, _ = c.Write([]byte("out"))
			c.Close()
		}
	}()
	for name, script := range map[string]string{
		"a file":             "echo x >" + dir + "/file && rm -f " + dir + "/socket",
		"the kernel":         "echo 0 >/proc/sys/kernel/core_uses_pid && echo out",
		"the program":        "chmod 777 /proc/1/exe && echo out",
		"files of process 1": "for f in /proc/1/fd/* /proc/1/root /proc/1/cwd; do ls $f/etc/ >/dev/null 2>&1 && echo out; done",
		"a mount":            "mount -t tmpfs x /mnt && echo out",
		"a device":           "mknod /tmp/d b 254 0 && echo out",
		"other processes":    "test $(ls -d /proc/[0-9]* | wc -l) -gt 6 && echo out",
		"a running service": `perl -MIO::Socket::UNIX -e '
			my $s = IO::Socket::UNIX->new(Peer => "` + dir + `/socket") or exit 1; print <$s>'`,
		"the network": "cat /proc/net/dev | grep -v lo: | grep -q : && echo out",
	} {
		if got := run(t, nil, script); strings.Contains(got, "out") {
			t.Errorf("%s: %s", name, got)
		}
	}
	if _, err := os.Stat(dir + "/file"); err == nil {
		t.Error("a file was written to the machine")
	}
	if _, err := os.Stat(dir + "/socket"); err != nil {
		t.Error("a file of the machine was removed")
	}
}

func TestEachCommandHasItsOwnOutcome(t *testing.T) {
	needNamespaces(t)
	slow := host.CommandSpec{Argv: []string{"sleep", "60"}, Env: process.CommandEnv(nil), Timeout: 100 * time.Millisecond}
	out, err := Run(t.Context(), nil, []host.CommandSpec{shell("exit 3"), {Argv: []string{"no-such-program"}, Env: process.CommandEnv(nil)}, slow, shell("echo ok")})
	if err != nil {
		t.Fatal(err)
	}
	if out[0].Exit != 3 || out[1].Exit != 127 || !out[2].TimedOut || out[3].Stdout.Head != "ok\n" {
		t.Errorf("%+v", out)
	}
}

func TestNothingOutlivesACancelledPreview(t *testing.T) {
	needNamespaces(t)
	ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()
	if _, err := Run(ctx, nil, []host.CommandSpec{shell("trap '' TERM; sleep 61.5")}); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("got %v", err)
	}
	all, _ := filepath.Glob("/proc/[0-9]*/cmdline")
	for _, p := range all {
		if raw, _ := os.ReadFile(p); string(raw) == "sleep\x0061.5\x00" {
			t.Errorf("%s still runs", p)
		}
	}
}

func TestUsersOtherThanRootAreTold(t *testing.T) {
	if os.Geteuid() != 0 {
		if _, err := Run(t.Context(), nil, []host.CommandSpec{shell("true")}); !errors.Is(err, host.ErrNoPreview) {
			t.Errorf("got %v", err)
		}
	}
}

// nft -c asks the kernel, which answers only those who may change the rules of their network.
func TestACommandCanJudgeFirewallRules(t *testing.T) {
	if _, err := exec.LookPath("ip"); err != nil {
		t.Skip("needs ip of the package iproute2")
	}
	if got := run(t, nil, "ip link set lo up && ip -o link | wc -l"); got != "1\n" {
		t.Errorf("got %q, want a network with nothing but lo, which the command can change", got)
	}
}

func TestTheSizeOfALogDecidesNothing(t *testing.T) {
	for name, sizes := range map[string][]int{"several logs": {100, 100, 100}, "one log": {280}} {
		dir := t.TempDir()
		for i, size := range sizes {
			if err := os.WriteFile(fmt.Sprint(dir, "/log", i), bytes.Repeat([]byte("x"), size<<20), 0o640); err != nil {
				t.Fatal(err)
			}
		}
		config := []host.PathChange{{Path: dir + "/config", Kind: fsys.KindFile, Content: make([]byte, 100_000), Mode: 0o644}}
		got := run(t, config, "cd "+dir+"; for log in $PWD/log*; do echo a >>$log || exit; done; stat -c %a log0; wc -c <config")
		info, err := os.Stat(dir + "/log0")
		if got != "640\n100000\n" || err != nil || info.Size() != int64(sizes[0]<<20) {
			t.Errorf("%s: got %q, and the machine has %v, %v", name, got, info, err)
		}
	}
}

func TestOnlyTheNamesOfAccountsAreTakenFromAnError(t *testing.T) {
	got := accountsIn(`getpwnam("a") failed; unknown group 'domain users'; bad user name b; cannot find user id for 'c'; password "secret"`)
	if want := []string{"a", "b", "c", "domain users"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// Programs that check a configuration listen on its addresses and look up the machines in it. No copy has them.
func TestACommandFindsTheAddressesAndNamesOfAConfiguration(t *testing.T) {
	for name, script := range map[string]string{
		"another machine":  "getent ahosts app.example.internal",
		"an IPv4 address":  `perl -MIO::Socket::IP -e 'IO::Socket::IP->new(Listen => 1, LocalAddr => "203.0.113.5", LocalPort => 443) or die $@; print "192.0.2.1"'`,
		"an IPv6 address":  `perl -MIO::Socket::IP -e 'IO::Socket::IP->new(Listen => 1, LocalAddr => "2001:db8::5", LocalPort => 443) or die $@; print "192.0.2.1"'`,
		"the host's names": "getent hosts localhost >/dev/null && echo 192.0.2.1",
		"the name servers": "grep -q '^nameserver 10.1.2.3$' /etc/resolv.conf && getent ahosts app.example.internal",
	} {
		servers := []host.PathChange{{Path: "/etc/resolv.conf", Kind: fsys.KindFile, Content: []byte("nameserver 10.1.2.3\n"), Mode: 0o644}}
		if got := run(t, servers, script); !strings.Contains(got, "192.0.2.1") {
			t.Errorf("%s: %s", name, got)
		}
	}
}
