package controller_test

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/app/change/changetest"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/internal/drift"
)

func TestOnlyAChangeThatMayFetchGetsTheHelper(t *testing.T) {
	const url = "https://example.com/tool"
	download := fmt.Sprintf("- {type: download, path: /etc/tool, url: %q, sha256: %x}\n",
		url, sha256.Sum256([]byte("v1")))

	withFleet(t, func(f *fleet) {
		var offered []string
		f.hosts["a"].Downloads = map[string]string{url: "v1"}
		f.hosts["a"].script = func(r *remote.Request) *remote.Reply {
			if r.Downloads {
				offered = append(offered, nameOf(*r))
			}
			return nil
		}

		f.declare(changetest.File("/etc/old", "old"))
		f.apply().want(drift.ExitOK).changed("a")
		f.declare(download)
		f.apply().want(drift.ExitOK).changed("a")
		f.undo("last").want(drift.ExitOK).changed("a")
		f.cleanup().want(drift.ExitOK).changed("a")

		if !slices.Equal(offered, []string{"apply"}) {
			t.Errorf("gyrum-link was offered for %q", offered)
		}
	}, "a")
}

func TestTheSameNoticeOfSeveralHostsIsPrintedOnce(t *testing.T) {
	withFleet(t, func(f *fleet) {
		f.notice = "watching the service"
		f.declare(changetest.File(motd, "new"))

		if out := f.apply().want(drift.ExitOK, "a: "+f.notice).output; strings.Count(out, f.notice) != 1 {
			t.Errorf("got %s", out)
		}
	})
}
