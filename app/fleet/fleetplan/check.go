package fleetplan

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"time"

	"gyrum.ai/app/fleet/operator"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/internal/util/words"
)

// Check has the selected hosts check themselves. It returns what would change, and the hosts of which nobody knows it.
func Check(ctx context.Context, c *operator.Client, query string, wait time.Duration, progress func(string)) (*view.Fleet, error) {
	before, err := Selected(ctx, c, query)
	if err != nil {
		return nil, err
	}
	asked, last, away := time.Now(), map[string]time.Time{}, map[string]bool{}
	for _, h := range before.Hosts {
		last[h.Name], away[h.Name] = h.Reported, h.State == filter.Silent || h.State == filter.New
	}
	if err := c.Post(ctx, "/infra/check?q="+url.QueryEscape(query), nil, nil); err != nil {
		return nil, err
	}
	for {
		v, err := Selected(ctx, c, query)
		if err != nil {
			return nil, err
		}
		v.Unknown = map[string]string{}
		waiting := false
		for _, h := range v.Hosts {
			hasRefused := h.Behind && h.State == filter.Error
			if !h.Reported.After(last[h.Name]) {
				v.Unknown[h.Name], waiting = cmp.Or(unreliable(&h), "no check within --wait"), waiting || !away[h.Name]
			} else if h.State == filter.OldCatalog || hasRefused {
				v.Unknown[h.Name] = "the host does not have the newest catalog"
			}
		}
		if !waiting || time.Since(asked) > wait {
			return v, nil
		}
		progress(fmt.Sprintf("waiting for %s of %d", words.Count(len(v.Unknown), "host"), len(before.Hosts)))
		if err := remote.Sleep(ctx, 200*time.Millisecond); err != nil {
			return nil, err
		}
	}
}

// unreliable returns why the hub does not know the current state of a host, or "".
func unreliable(h *view.Host) string {
	if h.State == filter.Silent || h.State == filter.New {
		return h.State.Name()
	}
	return h.Stale
}

// catchUp is for how long after a release approve waits for hosts to check it.
const catchUp = 30 * time.Second

// firstReport is for how long after a host has joined approve waits for its first report. Its first check may compile plugins.
const firstReport = 2 * time.Minute

// CaughtUp returns the selected hosts once they have checked a catalog that was just published, and have reported after joining. A
// pipeline would otherwise approve the plans of the previous one, or nothing.
func CaughtUp(ctx context.Context, c Hub, words string, say func(string, ...any)) (*view.Fleet, error) {
	for {
		v, err := Selected(ctx, c, words)
		if err != nil {
			return nil, err
		}
		var behind []string
		recent := false
		for _, h := range v.Hosts {
			if h.Behind && h.State != filter.Silent && !h.Outdated {
				behind, recent = append(behind, h.Name), recent || time.Since(h.ReleasedAt).Abs() < catchUp
			}
			unreported := h.Reported.IsZero() || h.State == filter.New && h.Stale == ""
			recent = recent || unreported && !h.ReleasedAt.IsZero() && time.Since(h.Joined).Abs() < firstReport
		}
		if !recent {
			if len(behind) > 0 {
				say("these hosts have not checked the published catalog: %s", text.SomeNames(behind))
			}
			return v, nil
		}
		if err := remote.Sleep(ctx, 500*time.Millisecond); err != nil {
			return nil, err
		}
	}
}
