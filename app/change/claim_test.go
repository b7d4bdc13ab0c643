package change_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"gyrum.ai/app/change"
	"gyrum.ai/app/change/local"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/internal/drift"
)

func TestTheClaimIsGitsAddressOrTheLocalUser(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("needs git")
	}
	home := t.TempDir()
	t.Setenv("HOME", home)
	t.Setenv("XDG_CONFIG_HOME", home)
	work := filepath.Join(home, "office")
	if out, err := exec.Command("git", "init", work).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}

	underSudo := func(name string) string { return map[string]string{"SUDO_USER": "ann"}[name] }
	if got := change.Claim(work, underSudo); got != "ann" {
		t.Errorf("without an address, the claim is %q", got)
	}

	for name, content := range map[string]string{
		".gitconfig": "[user]\nemail = ann@home.example\n[includeIf \"gitdir:~/office/\"]\npath = at-office\n",
		"at-office":  "[user]\nemail = ann@work.example\n",
	} {
		if err := os.WriteFile(filepath.Join(home, name), []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for catalog, want := range map[string]string{work: "ann@work.example", work + "/missing": "ann@home.example"} {
		if got := change.Claim(catalog, underSudo); got != want {
			t.Errorf("%s: the claim is %q, want %q", catalog, got, want)
		}
	}
}

func TestTheHistoryHasTheClaimAsText(t *testing.T) {
	onMachine(t, func(b *bench) {
		claiming := func(q change.Request) result {
			q.Claim = "ann\x1b[2J\n\xff\u202e\"" + strings.Repeat("é", 1000)
			return b.do(q).want(drift.ExitOK)
		}
		b.declare(kept, "- {type: directory, path: /etc/old}\n")
		claiming(apply())
		b.declare(kept)
		claiming(undoOf(claiming(cleanupOf()).run()))

		runs, err := local.State(b.StateDir).History(local.HistoryQuery{})
		if err != nil || len(runs) != 3 {
			b.t.Fatalf("%d runs: %v", len(runs), err)
		}
		for _, run := range runs {
			if claim := run.Confirmed.ClaimedUser; !strings.HasPrefix(claim, `ann?[2J???"é`) || len(claim) > 254 {
				b.t.Errorf("the %s has the claim %q", run.Kind, claim)
			}
			head := text.Style{}.RunHead(run.Summary)
			if !strings.Contains(head, `root, who claims to be "ann?[2J???\"é`) {
				b.t.Errorf("the %s is shown as %q", run.Kind, head)
			}
		}
	})
}
