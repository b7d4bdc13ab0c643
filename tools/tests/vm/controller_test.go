package vm

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"gyrum.ai/tools/internal/plugincache"
	"gyrum.ai/tools/tests/realhost"
)

const (
	// repository is relative to this package.
	repository = "../../../"
	// builtPrograms is where make build puts the programs.
	builtPrograms = repository + "bin/"
)

// sshConfig has the directory of the guest and its port as arguments. The algorithms are those that an emulator computes fastest.
const sshConfig = `Host ` + hostName + `
HostName 127.0.0.1
Port %[2]d
User root
IdentityFile "%[1]s/key"
IdentitiesOnly yes
IdentityAgent none
HostKeyAlias ` + hostName + `
UserKnownHostsFile "%[1]s/known_hosts"
StrictHostKeyChecking yes
BatchMode yes
KexAlgorithms curve25519-sha256
Ciphers chacha20-poly1305@openssh.com
LogLevel ERROR
`

// createController writes the SSH configuration and a catalog without resources. It copies the programs, so that a new build does not
// change a running test.
func (g *guest) createController() {
	g.t.Helper()
	must(g.t, writeFiles(g.dir, map[string]string{
		"ssh_config":                          fmt.Sprintf(sshConfig, g.dir, g.port),
		"catalog/hosts/" + hostName + ".yaml": "name: " + hostName + "\nroles: [test]\n",
	}))
	g.declare("[]")
	must(g.t, plugincache.Fill(g.path("cache")))
	must(g.t, realhost.Execute(g.t.Context(), "cp", builtPrograms+"gyrum", builtPrograms+"gyrum-eval", builtPrograms+"gyrum-link", g.dir))
}

// declare replaces the guest's resources by a YAML list. It removes the tabs that indent the list in Go source code.
func (g *guest) declare(resources string) {
	g.t.Helper()
	var role strings.Builder
	role.WriteString("role: test\nversion: 1\ndescription: what the test declares\nrequires: []\nmutually_exclusive: []\nresources:\n")
	for line := range strings.SplitSeq(resources, "\n") {
		fmt.Fprintf(&role, "  %s\n", strings.TrimLeft(line, "\t"))
	}
	must(g.t, writeFiles(g.dir, map[string]string{"catalog/host-roles/test.yaml": role.String()}))
}

// startGyrum starts gyrum ssh with these arguments.
func (g *guest) startGyrum(args ...string) *process {
	g.t.Helper()
	flags := []string{
		"--ssh-config", g.path("ssh_config"), "--connect-timeout", limit.String(), "--timeout", limit.String(),
	}
	return g.startController(slices.Concat([]string{"ssh"}, args, flags)...)
}

// startController starts gyrum in the catalog. It is killed if it still runs when the test ends.
func (g *guest) startController(args ...string) *process {
	g.t.Helper()
	cmd := exec.Command(g.path("gyrum"), args...)
	cmd.Args = append(cmd.Args, "--cache-dir", g.path("cache"))
	cmd.Dir = g.path("catalog")
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + g.dir, "LANG=C.UTF-8"}
	g.t.Logf("gyrum %s", strings.Join(args, " "))
	p := start(g.t, cmd)
	g.t.Cleanup(p.kill)
	return p
}

// ends waits for a run of gyrum, and asserts its exit code and parts of its output. Line breaks in the output count as spaces.
func (g *guest) ends(gyrum *process, code int, parts ...string) {
	g.t.Helper()
	result := gyrum.wait()
	g.t.Log(result)
	if result.Code != code {
		g.t.Fatalf("gyrum exits with %d, want %d", result.Code, code)
	}
	output := strings.Join(strings.Fields(result.Stdout+result.Stderr), " ")
	for _, part := range parts {
		if !strings.Contains(output, part) {
			g.t.Errorf("gyrum's output lacks %q", part)
		}
	}
}

// gyrum runs gyrum ssh with these arguments. It must succeed.
func (g *guest) gyrum(args ...string) {
	g.t.Helper()
	g.ends(g.startGyrum(args...), 0)
}

// apply declares the resources and applies them. The guest must converge.
func (g *guest) apply(resources string) {
	g.t.Helper()
	g.declare(resources)
	g.ends(g.startGyrum("apply", "--auto-confirm"), 0, "1 host converged")
}

// try runs a shell script as root in the guest. The scripts of one boot share a connection, which ends with qemu.
func (g *guest) try(script string) realhost.Result {
	g.t.Helper()
	realhost.RefuseIgnoredNegation(g.t, script)
	cmd := exec.Command("ssh", "-F", "ssh_config", "-o", "ControlMaster=auto", "-o", "ControlPath=master", "-o", "ControlPersist=yes",
		hostName, "set -e\n"+script)
	cmd.Dir = g.dir
	return start(g.t, cmd).wait()
}

// shell runs a shell script as root in the guest, and returns its output without the last newline. The script must succeed.
func (g *guest) shell(script string) string {
	g.t.Helper()
	result := g.try(script)
	if result.Code != 0 {
		g.t.Fatalf("in the guest: %s\n%s", script, result)
	}
	return strings.TrimSuffix(result.Stdout, "\n")
}

// prints asserts that a shell script succeeds with this output.
func (g *guest) prints(script, want string) {
	g.t.Helper()
	result := g.try(script)
	if result.Code != 0 || strings.TrimSpace(result.Stdout) != want {
		g.t.Errorf("%s: want %q, got %s", script, want, result)
	}
}

// await waits until root can log in and a shell script succeeds. The pause is long, because each attempt slows the guest down.
func (g *guest) await(script string) {
	g.t.Helper()
	g.until(script, 5*time.Second, func() bool {
		if g.qemu.hasEnded() {
			g.t.Fatalf("qemu ended while the test waited for %s: %s", script, g.qemu.wait())
		}
		return g.try(script).Code == 0
	})
}

// write writes a file with its parents in the guest.
func (g *guest) write(path, content string) {
	g.t.Helper()
	g.shell(fmt.Sprintf(`mkdir -p "$(dirname %s)"; printf %%s %s >%[1]s`, quote(path), quote(content)))
}

// quote returns a text as one word of a shell script.
func quote(text string) string {
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}
