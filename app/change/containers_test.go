package change_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"gyrum.ai/app/change"
	"gyrum.ai/app/change/changetest"
	"gyrum.ai/engine"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/system/docker"
	"gyrum.ai/internal/system/docker/dockertest"
	"gyrum.ai/internal/util/tool/tooltest"
)

// A real socket does not work in virtual time, so the container needs no watch: it is either old, or deep in its loop.
func TestTheOutageOfAnUndeclaredContainer(t *testing.T) {
	store := changetest.Plugins(t)
	tooltest.Fake(t, "docker", "echo cannot read the settings")
	for _, c := range []struct {
		mount docker.Mount
		code  int
		want  string
	}{
		{docker.Mount{Kind: "bind", Source: motd}, drift.ExitError, "has brought down container proxy, and was undone"},
		{docker.Mount{Kind: "bind", Source: "/etc", Writable: true}, drift.ExitError, "has brought down container proxy, and was undone"},
		{docker.Mount{Kind: "bind", Source: "/srv"}, drift.ExitError, "container proxy does not stay up"},
	} {
		b := newBench(t, store)
		healthy := dockertest.Plain("proxy")
		healthy.Mounts = []docker.Mount{c.mount}
		daemon := dockertest.Start(t, healthy)
		daemon.Intercept(func(http.ResponseWriter, *http.Request) bool {
			proxy := healthy
			if b.Content(motd) != "" {
				proxy.Status = docker.Restarting
				proxy.Restarts = 9
				proxy.ExitCode = 1
				proxy.Finished = time.Now().Add(-time.Minute)
				proxy.Started = proxy.Finished
			}
			daemon.Set(proxy)
			return false
		})
		b.Docker = daemon.Reader
		b.declareWith(onOutage, changetest.File(motd, "new"))
		r := b.do(apply()).want(c.code, c.want)
		b.wantUndone(strings.Contains(c.want, "undone"))
		broken := r.Result.After.Broken()
		if len(broken) != 1 || strings.Join(broken[0].Log, "") != "cannot read the settings" {
			t.Errorf("the findings are %+v", broken)
		}
	}
}

func TestAContainerBelongsToTheProjectOfItsDirectory(t *testing.T) {
	b := newBench(t, changetest.Plugins(t))
	b.Docker = dockertest.Start(t, dockertest.Service("shop", "web"), dockertest.Service("blog", "web"), dockertest.Service("old", "web")).Reader
	b.declare("- {type: compose, path: /opt/shop}\n", "- {type: compose, path: /opt/old, state: stopped}\n")
	e, err := engine.Open(b.Runner(b.catalog, terminal).Config)
	if err != nil {
		t.Fatal(err)
	}
	defer e.Close()
	units := e.Judge().Snapshot(t.Context()).Units
	if units["container shop/web"].Resource != "compose:/opt/shop" || units["container blog/web"].Resource != "" || !units["container old/web"].Stopped {
		t.Errorf("%+v", units)
	}
}

func TestTheOutageOfAContainerDuringASoak(t *testing.T) {
	store := changetest.Plugins(t)
	for _, hasData := range []bool{false, true} {
		b := newBench(t, store)
		proxy := dockertest.Plain("proxy")
		proxy.Mounts = []docker.Mount{{Kind: "bind", Source: motd, Writable: hasData}}
		daemon := dockertest.Start(t, proxy)
		b.Docker = daemon.Reader
		b.declareWith(onOutage, changetest.File(motd, "new"))
		q := change.New(change.Recover)
		q.Run = b.do(apply()).want(drift.ExitOK).run()
		q.Harm = []verdict.Finding{{Kind: verdict.CrashLoop, Subject: "container proxy"}}

		proxy.Status = docker.Restarting
		proxy.ExitCode = 1
		proxy.Finished = proxy.Started
		daemon.Set(proxy)
		r := b.do(q)
		if r.Outage == nil || len(r.Outage.Risks) > 0 { // its image is the same
			t.Fatalf("the outage is %+v:\n%s", r.Outage, r.text)
		}
		b.wantUndone(true)
	}
}
