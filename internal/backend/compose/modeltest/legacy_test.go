package modeltest

import (
	"strings"
	"testing"

	"gyrum.ai/internal/system/docker"
)

func TestCompose1NeedsAnOldDaemonToDeploy(t *testing.T) {
	for _, c := range []struct {
		compose, api string
		isRefused    bool
	}{{"1.29.2", "1.41", false}, {"1.29.2", "1.45", true}, {"1.29.2", "1.52", true}, {"2.1.0", "1.45", false}} {
		s := newShop(t)
		s.composeVersion, s.apiVersion = c.compose, c.api
		s.resolved = strings.TrimPrefix(s.resolved, "name: shop\n")
		s.accept()
		s.db.Status = docker.Exited
		if reply := s.up(); reply != "{}" || len(s.changes) != 1 {
			t.Errorf("%v does not start a stopped container: %s", c, reply)
		}
		s.redefine(`A: "1"`, `A: "2"`)
		reply := s.up()
		if strings.Contains(reply, "install the package docker-compose-v2") != c.isRefused || (len(s.changes) == 0) != c.isRefused {
			t.Errorf("%v: %s, %q", c, reply, s.changes)
		}
	}
}
