package controller_test

import (
	"testing"
	"time"

	"gyrum.ai/app/change/changetest"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/leftover"
)

func TestHostsWhoseAdviceForAKeyDiffersAreNamedApart(t *testing.T) {
	withFleet(t, func(f *fleet) {
		for name, h := range f.hosts {
			h.script = func(r *remote.Request) *remote.Reply {
				reply := h.handleItself(r)
				reply.DroppedAccess = []leftover.Access{
					{ID: "ssh_key:deploy#op", Opens: "admin", KeyFile: "/keys", IsLastLogin: name == "b"},
				}
				return reply
			}
		}

		f.declare(file(motd, "new"))
		f.apply().want(drift.ExitDrift, "admin on a, c; to revoke it", "admin on b, but removing it may lock out")
	}, "a", "b", "c")
}

func TestAFailedRolloutNamesTheHostsThatKeepAccess(t *testing.T) {
	withFleet(t, func(f *fleet) {
		const grant = "/etc/app/grant"
		f.settings = "prune: true\nundo_on: lockout\n"
		f.declare(site("first"), file(grant, "bob"))
		f.apply().want(drift.ExitOK)

		for _, h := range f.hosts { // the model's program reports no leftovers by itself
			h.script = func(r *remote.Request) *remote.Reply {
				reply := h.handleItself(r)
				if h.Content(grant) != "" {
					reply.DroppedAccess = []leftover.Access{{ID: "file:" + grant, EndedBy: leftover.Apply}}
				}
				return reply
			}
		}
		f.declare(site(changetest.Broken))
		f.apply().want(drift.ExitError, "but still works on a, b;")

		f.declare(site(leaky))
		f.apply(soak(time.Minute)).want(drift.ExitError, "but still works on b;")
	}, "a", "b")
}
