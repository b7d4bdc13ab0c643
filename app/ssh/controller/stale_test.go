package controller_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/leftover"
)

func (f *fleet) shell(script string) {
	f.t.Helper()
	cmd := exec.Command("sh", "-ec", script)
	cmd.Dir = f.catalog
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "GIT_CONFIG_NOSYSTEM=1", "GIT_AUTHOR_NAME=a", "GIT_COMMITTER_NAME=a", "EMAIL=a@example.org"}
	out, err := cmd.CombinedOutput()
	if err != nil {
		f.t.Fatalf("%s: %v\n%s", script, err, out)
	}
}

func TestACloneThatIsBehindIsNotAdvisedToCleanUp(t *testing.T) {
	withFleet(t, func(f *fleet) {
		behind := filepath.Join(f.t.TempDir(), "behind")
		f.declare(file(motd, "new"))
		f.shell("git init -q; git add -A; git commit -qm first; git clone -q . " + behind)
		f.shell("echo '- {type: file, path: /etc/extra, content: x}' >>host-roles/site.yaml; git commit -qam extra")
		f.apply().want(drift.ExitOK)

		a := f.hosts["a"]
		a.script = func(r *remote.Request) *remote.Reply {
			reply := a.handleItself(r)
			reply.Dropped = []string{"file /etc/extra"}
			return reply
		}
		f.catalog = behind
		f.check("").want(drift.ExitOK, "run git pull: this checkout lacks commit", "which changed file:/etc/extra").lacks("cleanup")
		f.shell("git pull -q; sed -i /extra/d host-roles/site.yaml; git commit -qam drop")
		f.check("").want(drift.ExitOK, "gyrum ssh cleanup a").lacks("git pull")
	})
}

func TestAccessIsNamedToACloneThatIsBehindUntilItHasApplied(t *testing.T) {
	withFleet(t, func(f *fleet) {
		f.declare(file(motd, "new"))
		f.shell("git init -q; git add -A; git commit -qm first; git checkout -qb other")
		f.shell("echo '- {type: file, path: /etc/extra, content: x}' >>host-roles/site.yaml; git commit -qam extra")
		f.apply().want(drift.ExitOK)

		a := f.hosts["a"]
		a.script = func(r *remote.Request) *remote.Reply {
			reply := a.handleItself(r)
			reply.Dropped, reply.DroppedAccess = []string{"file /etc/extra"}, []leftover.Access{{ID: "ssh_key:ops#bob"}}
			return reply
		}
		const warning = "ssh_key:ops#bob is no longer in the catalog, but still works on a"
		f.shell("git checkout -q -")
		f.check("").want(drift.ExitDrift, "run git pull", warning)
		f.apply(func(o *options) { o.AllowRollback = true }).want(drift.ExitDrift)
		f.check("").want(drift.ExitDrift, warning, "gyrum ssh cleanup a").lacks("git pull")
	})
}
