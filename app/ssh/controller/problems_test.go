package controller_test

import (
	"testing"

	"gyrum.ai/app/change/changetest"
	"gyrum.ai/internal/drift"
)

func TestAProblemStopsNoRolloutAndNoUndo(t *testing.T) {
	withFleet(t, func(f *fleet) {
		for _, h := range f.hosts {
			f.must(h.InstallNginx())
		}

		unloaded := file(changetest.Sites+"/a.conf", "listen 2;")
		f.declare(unloaded)
		f.apply().want(drift.ExitDrift, "succeeded on 3 hosts", "have 3 problems").lacks("converged")
		f.check("").want(drift.ExitDrift, "id: problem:not-loaded:file:").lacks("in sync")
		f.apply().want(drift.ExitDrift).lacks("in sync").lacks("converged")

		f.declare(unloaded, file(motd, "new"))
		rollout := f.apply().want(drift.ExitDrift).rollout()
		f.wantContents(motd, "new", "new", "new")

		f.undo(rollout).want(drift.ExitOK)
		f.wantContents(motd, "", "", "")
	}, "a", "b", "c")
}
