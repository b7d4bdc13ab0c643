package updated

import (
	"encoding/json"
	"strings"
	"testing"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/system/docker"
	"gyrum.ai/internal/system/docker/dockertest"
)

// keptServices returns the services of an updated project that keep their images. Only web and
// worker share both their image and their data. now has the containers that do not just work.
func keptServices(t *testing.T, reported string, now map[string]docker.Container) string {
	services := []struct{ name, image, volume string }{
		{"proxy", "proxy", ""}, {"web", "app", "uploads"}, {"worker", "app", "uploads"},
		{"thumbs", "thumbs", "uploads"}, {"db", "postgres", "db"}, {"stats", "postgres", "stats"},
	}
	var updates []drift.ImageUpdate
	var state docker.State
	for _, s := range services {
		u := drift.ImageUpdate{Resource: "compose:/opt/shop", Project: "shop", Service: s.name, Data: s.volume}
		u.From.ID = "old"
		u.To.ID = s.image
		updates = append(updates, u)

		c, isGiven := now[s.name]
		if !isGiven {
			c.Condition = docker.Works
		}
		if c.ImageID == "" {
			c.ImageID = s.image
		}
		c.Compose = dockertest.Service("shop", s.name).Compose
		c.Mounts = []docker.Mount{
			{Source: s.volume, Destination: "/data", Writable: true},
			{Source: "/etc/localtime", Destination: "/etc/localtime", Writable: true},
		}
		state.Containers = append(state.Containers, c)
	}

	params, err := json.Marshal(map[string]any{"images": updates})
	if err != nil {
		t.Fatal(err)
	}
	it := item("shop", drift.Applied)
	it.Action.Params = params
	after := &drift.Report{Verdict: &drift.Verdict{}}
	for _, name := range strings.Fields(reported) {
		after.Verdict.Findings = append(after.Verdict.Findings, verdict.Finding{Subject: "container shop/" + name})
	}

	whyKept := Keeper([]drift.Item{it}, after, state)
	var kept []string
	for _, u := range updates {
		if whyKept(u) != "" {
			kept = append(kept, u.Service)
		}
	}
	return strings.Join(kept, " ")
}

func TestWhichServicesKeepTheirImages(t *testing.T) {
	type now = map[string]docker.Container
	const allWithData = "web worker thumbs db stats"
	loops := docker.Container{Condition: docker.Loops}
	stopped := docker.Container{Condition: docker.Halted}
	for name, c := range map[string]struct {
		reported string
		now      now
		want     string
	}{
		"none has failed":            {},
		"one is only stopped":        {now: now{"proxy": stopped}},
		"a failure in the run":       {reported: "proxy", now: now{"proxy": loops}, want: allWithData},
		"a failure that has passed":  {reported: "proxy", want: allWithData},
		"a failure during the soak":  {now: now{"proxy": loops}, want: allWithData},
		"a loop that was stopped":    {now: now{"proxy": {Condition: docker.Halted, Restarts: 9}}, want: allWithData},
		"the repeat of an undo":      {now: now{"proxy": {Condition: docker.Works, ImageID: "old"}}, want: allWithData},
		"the old image fails too":    {reported: "proxy", now: now{"proxy": {Condition: docker.Loops, ImageID: "old"}}},
		"the same image and data":    {now: now{"worker": loops}, want: "thumbs db stats"},
		"only the same image":        {now: now{"stats": {Condition: docker.Sick}}, want: "web worker thumbs db"},
		"a database that recovered":  {reported: "db proxy", now: now{"proxy": loops}, want: allWithData},
		"a pair that works now":      {reported: "web", now: now{"proxy": loops}, want: allWithData},
		"a database that fails late": {reported: "proxy", now: now{"db": loops}, want: "web worker thumbs stats"},
	} {
		if got := keptServices(t, c.reported, c.now); got != c.want {
			t.Errorf("%s: %q keep their images", name, got)
		}
	}
}
