package packaging

import (
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"gyrum.ai/internal/util/poll"
	"gyrum.ai/tools/tests/realhost"
)

// TestWalkThroughTheDesign runs the commands of host-roles/README.md on one host. Each must end with
// the exit code in its comment, and print the lines below it in that order.
func TestWalkThroughTheDesign(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	page, err := os.ReadFile(filepath.Join(repository, "host-roles/README.md"))
	if err != nil {
		t.Fatal(err)
	}
	h := bootForTheWalk(t)

	for _, block := range blocks.FindAllStringSubmatch(string(page), -1) {
		for step := range strings.SplitSeq(strings.TrimPrefix(block[2], "# "), "\n# ") {
			followStep(t, h, step)
		}
	}

	var shown realhost.Result
	hasDrift := poll.Until(func() bool {
		shown = h.Try("cd /srv/walk; gyrum fleet status")
		return shown.Code == 2 && strings.Contains(shown.Stdout, "/etc/gyrum/prober.yaml")
	})
	if !hasDrift {
		t.Errorf("the hub does not show the prober's drift: %s", shown)
	}
}

// bootForTheWalk starts a host with the programs that the walk asks for. Go and its build cache are
// those of this machine. The host's repository is removed, because it has a prober of its own.
func bootForTheWalk(t *testing.T) *realhost.Host {
	programs := t.TempDir()
	if err := command(".", nil, "go", "build", "-o", programs, "cuelang.org/go/cmd/cue"); err != nil {
		t.Fatal(err)
	}
	out, err := exec.Command("go", "env", "GOROOT", "GOCACHE").Output()
	if err != nil {
		t.Fatal(err)
	}
	goRoot, goCache, _ := strings.Cut(strings.TrimSpace(string(out)), "\n")

	recipe := realhost.Base()
	recipe.Archive = []string{"git", "jq", "openssh-client", "pre-commit"}
	recipe.Installed = recipe.Archive
	h := realhost.Boot(t, realhost.Options{Recipe: &recipe, Hostname: "web-1", Binds: []realhost.Bind{
		{Outside: work, Inside: "/w"},
		{Outside: programs, Inside: "/opt/cue"},
		{Outside: goRoot, Inside: "/usr/local/go"},
		{Outside: goCache, Inside: "/root/.cache/go-build", Writable: true},
	}})
	h.Shell(install("/w/dist/*.deb"))
	h.Shell("ln -s /opt/cue/cue /usr/local/go/bin/go /usr/bin; rm /etc/apt/sources.list; echo /root >/run/cwd")
	return h
}

// followStep runs the first line of a step where the previous one has ended.
func followStep(t *testing.T, h *realhost.Host, step string) {
	line, want, _ := strings.Cut(step, "\n")
	_, code, _ := strings.Cut(line, "# exits ")
	h.Write("/run/step", `cd "$(cat /run/cwd)"; trap 'pwd >/run/cwd' EXIT; `+line)
	r := h.Try("bash -o pipefail /run/step 2>&1")
	t.Logf("# %s\n%s", line, r.Stdout)
	if strconv.Itoa(r.Code) != cmp.Or(code, "0") {
		t.Fatalf("# %s\nexits %d", line, r.Code)
	}

	rest := strings.Join(strings.Fields(r.Stdout), " ")
	for shown := range strings.Lines(want) {
		_, after, found := strings.Cut(rest, strings.Join(strings.Fields(shown), " "))
		if !found {
			t.Errorf("# %s\ndoes not print %q", line, shown)
			continue
		}
		rest = after
	}
}
