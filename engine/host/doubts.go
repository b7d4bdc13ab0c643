package host

import (
	"context"
	"path"
	"slices"
	"strings"
	"sync"

	"gyrum.ai/internal/backend/hostname"
	"gyrum.ai/internal/backend/mount"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/needs"
	"gyrum.ai/internal/effect/overrides"
	"gyrum.ai/internal/effect/readers"
	"gyrum.ai/internal/history"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/system/livestate"
)

// resolver is an optional interface of Units, for a running system.
type resolver interface {
	Resolves(ctx context.Context, name string) bool
}

// Doubts returns a function for one plan, which returns the reasons why a resource misses its purpose or harms a service. The verb is
// that of the planned action, or "" if there is none. The function is not safe for concurrent use.
func (r *Reader) Doubts() func(res *drift.Resource, verb drift.Verb) []drift.Reason {
	survey := sync.OnceValue(func() *needs.Survey { return needs.NewSurvey(liveReader{r}) })
	return func(res *drift.Resource, verb drift.Verb) (all []drift.Reason) {
		add := func(code, text string) {
			if text != "" {
				all = append(all, drift.Reason{Code: code, Text: text})
			}
		}
		isDropped := res.Pruned != "" || strings.HasPrefix(res.Role, history.CleanupRole)
		ends := isDropped && (verb == drift.Stop || verb == drift.Disable || verb != "" && res.Traits().OwnsA(drift.User))
		removes := verb == drift.Remove || verb == drift.Stop && livestate.IsMount(res) || ends
		switch {
		case removes:
			add("still-needed", survey().Warning(res, false))
		case r.cfg.Undoing:
		case declaresDeb(res) && verb != "":
			add("", r.unkeptBuild(res))
		case res.Text("state") == absent && verb == "":
			add("still-needed", survey().Warning(res, true))
			all = append(all, r.readers.OfAbsence(context.Background(), res)...)
		case res.Traits().Checks(drift.ConflictRepository) && verb == "":
			add(drift.Uncertain, aptHost{liveReader{r}}.unfetchedSource(res))
		case givesGroups(res) && verb == "":
			all = missingGroups(r, res)
		case slices.Contains(res.Traits().Restores, "transient") && verb == "":
			add("name-unresolved", r.unresolvedName(res.Text("name")))
		case editsPart(res) && pathOf(res) == "/etc/hosts":
			add("boot-uncertain", hostname.HostsWarning(liveReader{r}))
		case path.Base(pathOf(res)) == overrides.HBAFile:
			all = hiddenRule(r, res, verb != "")
		case livestate.BorrowsPath(res):
			all = aclHost(r).Warnings(res, verb == "")
		case editsPart(res) && verb == "":
			all = overrides.VariableInLaterLine(liveReader{r}, res)
		case res.Traits().Render == drift.RenderEnv:
			add("quotes-misread", r.containers.Warning(liveReader{r}, res))
			add(drift.Overridden, overrides.VariableInLaterFile(liveReader{r}, res))
		}
		return all
	}
}

// givesGroups reports whether a resource is a user or a membership.
func givesGroups(res *drift.Resource) bool {
	return res.Traits().OwnsA(drift.User) || res.Traits().Checks(drift.ConflictMembership)
}

// hiddenRule returns a warning if a resource declares a rule of pg_hba.conf that an
// earlier one hides.
func hiddenRule(r *Reader, res *drift.Resource, willChange bool) []drift.Reason {
	if res.Text("state") == absent {
		return nil
	}

	text, err := r.readSettings(pathOf(res))
	if willChange {
		var planned readers.PathChange
		planned, err = r.planned(context.Background(), res, nil)
		text = planned.Content
	}
	if err != nil {
		return nil // the resource reports it
	}

	own := res.Text("line") + res.Text("block")
	isWhole := res.Content != nil && !editsPart(res)
	if isWhole {
		own = string(text)
	}
	hidden := overrides.HiddenRules(string(text), own)
	if len(hidden) == 0 {
		return nil
	}

	for _, h := range hidden {
		if isWhole || (liveReader{r}).DeclaresLine(pathOf(res), text, h.By) {
			continue
		}
		warning := h.String() + " and reload PostgreSQL"
		if res.Text("before")+res.Text("after") == "" {
			warning += ", and declare its place, as in after: '^# TYPE'"
		}
		return []drift.Reason{{Code: drift.Overridden, Text: warning}}
	}
	return []drift.Reason{{Code: drift.Overruled, Text: hidden[0].String()}}
}

// unresolvedName returns a warning if gyrum has set a hostname that does not resolve, or "".
func (r *Reader) unresolvedName(name string) string {
	system, running := r.cfg.Units.(resolver)
	set := state.HostnameSet.Exists(r.own, r.cfg.StateDir)
	if !running || !set || hostname.InHosts(liveReader{r}, name) || system.Resolves(context.Background(), name) {
		return ""
	}
	return name + " does not resolve, so hostname -f fails and sudo warns; declare a line for it in /etc/hosts"
}

// BeneathMounts returns the resources whose actions would write beneath an entry of /etc/fstab that is not mounted, and why they must
// not. It is for an undo, whose catalog does not declare the host's mounts.
func (r *Reader) BeneathMounts(_ context.Context, actions map[string]drift.Verb) (ids []string, why string) {
	return mount.BeneathUnmounted(liveReader{r}, actions)
}
