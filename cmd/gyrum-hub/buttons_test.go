package main

import (
	"net/http"
	"net/url"
	"testing"
	"time"

	"gyrum.ai/app/fleet/member"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
)

func TestASecondClickIsNoError(t *testing.T) {
	t.Parallel()
	f := newTestFleet(t, small)
	f.publish()
	c := f.client(t)
	c.signIn(view.Admin)
	click := func(path string, form url.Values) {
		t.Helper()
		if r, body := c.post(path, form); r.StatusCode != http.StatusOK {
			t.Errorf("%s: %s: %s", path, r.Status, body)
		}
	}

	codes, joined := make(chan string, 1), make(chan error, 1)
	go func() {
		_, _, err := member.Ask(t.Context(), f.link, "web-2", f.address, func(code string) { codes <- code })
		joined <- err
	}()
	<-codes
	var asked view.Admission
	f.must(http.MethodGet, "/infra/asking/web-2", nil, &asked)
	admit := url.Values{"key": {asked.Key}}
	click("/infra/asking/web-2", admit)
	click("/infra/asking/web-2", admit)
	noError(t, <-joined)
	click("/infra/asking/web-2", admit)

	f.join("web-1")
	f.await("it differs", func(v *view.Fleet) bool { return v.States[filter.Drift] == 1 })
	id := f.approveCanary(f.fleet.View(filter.Filter{}, time.Now()), "1h")
	for _, path := range []string{"/infra/rollouts/" + id + "/stop", "/infra/hosts/web-1/check"} {
		click(path, nil)
		click(path, nil)
	}

	for _, kind := range []string{"host-admitted", "rollout-stopped"} {
		var events []view.Event
		if f.must(http.MethodGet, "/infra/events.json?kind="+kind, nil, &events); len(events) != 1 {
			t.Errorf("%s: %+v", kind, events)
		}
	}
	noError(t, wantError(f.call(http.MethodPost, "/infra/rollouts/"+id+"/stop", nil, nil), "already stopped"))
}
