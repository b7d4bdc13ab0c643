package main

import (
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/release"
	"gyrum.ai/app/protocol/signature"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/internal/drift"
)

// misfits is a script that returns what does not fit on the screen. Only a diff may scroll sideways.
const misfits = `(() => {
	const found = [], page = document.documentElement;
	for (const e of [page, ...document.querySelectorAll("main, main *:not(.diff, .diff *, input, svg *)")]) {
		const more = e.clientWidth && e.scrollWidth - e.clientWidth;
		if (more > 1) found.push(more + " pixels run out of " + e.outerHTML.slice(0, 120));
	}
	for (const th of document.querySelectorAll("thead th")) {
		const status = /^(Status|State|Result|Sync|Health)$/.test(th.textContent.trim());
		if (status && th.getClientRects().length === 0 && !th.closest("details:not([open])")) {
			found.push("the column " + th.textContent + " is hidden");
		}
	}
	return found;
})()`

// resize gives the window a width, until the returned function is called.
func (b *browser) resize(width int64) (undo func()) {
	b.t.Helper()
	b.send(emulation.SetDeviceMetricsOverride, emulation.SetDeviceMetricsOverrideParams{
		Width: width, Height: 800, DeviceScaleFactor: 1,
	})
	return func() { b.send(emulation.ClearDeviceMetricsOverride, cdp.Empty{}) }
}

// fits fails if something runs off the page at one of the widths, or if a column with a status is hidden.
func (b *browser) fits(where string, widths ...int64) {
	b.t.Helper()
	for _, width := range widths {
		undo := b.resize(width)
		for _, misfit := range b.eval[[]string](misfits) {
			b.t.Errorf("%s, at %d pixels: %s", where, width, misfit)
		}
		undo()
	}
}

func TestThePagesInABrowserFitLongTexts(t *testing.T) {
	b := browseEmptyHub(t)
	f, long := b.f, strings.Repeat("0123456789", 6)
	host, role, address := "h"+long, "r"+long, "https://tickets.example.org/browse/"+long

	s := f.simulate(1)
	catalog := release.New(strings.Repeat("a", 40), 1, s.now.Add(time.Second))
	for _, name := range []string{host, "web-1", "never" + long[:50]} {
		catalog.Add(release.Entry{Host: name, Roles: []string{role}, Labels: map[string]string{"site": long},
			Digest: s.digests["web-1"], Files: map[string]string{}})
	}
	bundle, err := catalog.Sign(f.signers(), func(text []byte) ([]byte, error) {
		return f.alice.Sign(signature.Catalog, text), nil
	})
	noError(t, err)
	bundle.CommitMessage = address + "\n\n" + address
	bundle.Records = map[string]release.Record{host: {Description: address, Address: long + ".example.org"}}
	f.send(bundle, nil)

	r := s.report(0)
	r.Host, r.Gyrum, r.Machine.OS, r.Machine.Kernel = host, "1.4.0-"+long, long, long
	r.Health.Findings = []string{long + ".service has failed"}
	r.Declare(role, "file:/etc/"+long+long, drift.State{Word: "present"})
	r.Declare(role, "package:"+long, drift.State{Word: "installed", Version: long})
	it := item(role, "package", long, drift.Upgrade, drift.Reason{Code: "wrong-version", Text: address},
		drift.Change{From: long, To: long + "1"})
	r.Items, r.Changes[it.Resource.ID] = append(r.Items, it), "sha256:"+strings.Repeat("b", 64)
	r.Applies = []message.Apply{{ID: r.Status.Apply.ID, Kind: "apply", Started: s.now, By: long}}
	publish(t, f.broker.Conn, r)
	v := f.await("the long names are there", func(v *view.Fleet) bool { return len(v.Changes) == 3 })

	id := f.approve(v, "role:"+role, [][]string{{host}, {"web-1"}}, func(x *approval.Text) { x.Why = address })
	noError(t, f.hub.store.Sync(b))
	visit := func(paths ...string) {
		for _, path := range paths {
			b.open(path)
			b.eval[chromedp.Void](`document.querySelectorAll("details").forEach((d) => { d.open = true; })`)
			b.fits(path, 320, 380, 940, 1280)
		}
	}
	visit("/infra/rollouts", "/infra/rollouts/"+id)

	r.Number++
	r.Approvals = []message.Answer{{ID: id, Result: string(approval.Failed), Why: address, Log: long + long,
		Started: s.now}}
	publish(t, f.broker.Conn, r)
	f.rollout(id, "it has failed", func(r view.Rollout) bool { return r.Record.Ended() })
	b.open("/infra/rollouts/" + id)
	wantText(t, b.text("#results"), host, address)
	visit("/infra", "/infra/hosts", "/infra/hosts/"+host, "/infra/hosts?q=nothing:"+long, "/infra/hosts/no"+long,
		"/infra/rollouts", "/infra/rollouts/"+id, "/infra/events", "/infra/health", "/infra/nothing",
		"/infra/hosts?q=package:*", f.signInLink(view.Viewer, "/infra"))
	for _, c := range v.Changes {
		visit("/infra/changes/" + c.Key)
	}
}
