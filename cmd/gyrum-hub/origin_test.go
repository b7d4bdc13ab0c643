package main

import (
	"maps"
	"testing"

	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/internal/drift"
)

func TestTheHubTellsAManualEditFromAChangeOfTheCatalog(t *testing.T) {
	t.Parallel()
	f, v := joined(t, small)
	f.rollout(f.approve(v, "", nil, nil), "it is done", hasEnded)
	f.await("all are as declared", states(map[filter.State]int{filter.InSync: 3}))
	awaitOrigins := func(what string, want map[string]string) {
		f.await(what, func(v *view.Fleet) bool {
			got := map[string]string{}
			for _, change := range v.Changes {
				for _, host := range change.Hosts {
					got[host] = change.Origin
				}
			}
			return maps.Equal(got, want)
		})
	}

	f.hosts["web-2"].FS.AddFile("/etc/motd", "by hand", 0o644)
	f.hosts["web-2"].check(t.Context())
	awaitOrigins("one host is edited", map[string]string{"web-2": drift.OriginHost})

	f.write("host-roles/web.yaml", "role: web\nversion: 2\ndescription: Greets <people>.\nresources:\n  - {type: file, path: /etc/motd, content: welcome}\n")
	f.publish()
	awaitOrigins("the catalog has changed too", map[string]string{"web-1": drift.OriginCatalog, "web-2": drift.OriginBoth, "web-3": drift.OriginCatalog})
	wantText(t, f.get("/infra/hosts/web-2"), drift.DescribeOrigin(drift.OriginBoth), "Greets &lt;people&gt;.")
}
