package patch

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
)

// Observer returns the observer for the target of the patch.
func (p *Patch) Observer(plugins plan.Observer) plan.Observer { return observer{p, plugins} }

type observer struct {
	*Patch
	plugins plan.Observer
}

// divide answers the inputs that isOwn selects with own, and all others with one call of rest.
func divide[In, Out any](in []In, isOwn func(In) bool, own func(In) Out, rest func([]In) ([]Out, error)) (out []Out, err error) {
	var answers []Out
	if others := slices.DeleteFunc(slices.Clone(in), isOwn); len(others) > 0 {
		if answers, err = rest(others); err != nil || len(answers) != len(others) {
			return nil, cmp.Or(err, fmt.Errorf("it answered for %d of %d resources", len(answers), len(others)))
		}
	}
	for _, one := range in {
		if isOwn(one) {
			out = append(out, own(one))
		} else {
			out, answers = append(out, answers[0]), answers[1:]
		}
	}
	return out, nil
}

// guards reports whether the patch keeps a resource of the catalog as declared.
func (p *Patch) guards(r drift.Resource) bool {
	return r.Role != drift.PatchRole && p.before.InSync[r.ID] != ""
}

// upgrading reports whether the upgrade is still to come.
func (p *Patch) upgrading() bool { return len(p.Changes) > 0 && !p.upgraded.Load() }

func isUnit(r drift.Resource) bool { return r.Traits().OwnsA(drift.Unit) }

// isRemark reports whether an item only informs.
func isRemark(verb drift.Verb, severity drift.Severity) bool {
	return verb == drift.Noop && severity == drift.SeverityWarn
}

// Warm loads nothing, because most patches run no apply module.
func (observer) Warm(...string) {}

func (o observer) Observe(ctx context.Context, typ string, rs []drift.Resource) ([]drift.Observation, error) {
	o.Packages.Forget()
	return divide(rs, func(r drift.Resource) bool { return !o.guards(r) && !isUnit(r) },
		func(r drift.Resource) drift.Observation { return o.observePackage(ctx, o.changes[r.ID]) },
		func(rs []drift.Resource) ([]drift.Observation, error) { return o.plugins.Observe(ctx, typ, rs) })
}

// observePackage returns the record that the type package has, from which an undo takes the old version.
func (p *Patch) observePackage(ctx context.Context, u drift.Update) (o drift.Observation) {
	if u.Name == "" {
		return o
	}
	s, err := p.Packages.Package(ctx, u.Name)
	if err != nil {
		o.Unobservable = &drift.Reason{Code: "unobservable", Text: err.Error()}
	} else if s.Installed || s.Half {
		// A package that an interruption left unfinished counts as installed, or an undo would remove it.
		o.Observed = object{"installed": true, "version": s.Version, "status": s.Status, "architecture": s.Architecture,
			"held": s.Held, "automatic": s.Automatic}.json()
	}
	return o
}

func (o observer) Diff(ctx context.Context, typ string, in []drift.DiffInput) ([]*drift.Decision, error) {
	decisions, err := divide(in, func(in drift.DiffInput) bool { return !o.guards(in.Resource) },
		func(in drift.DiffInput) *drift.Decision { return o.decide(ctx, in.Resource.ID) },
		func(in []drift.DiffInput) ([]*drift.Decision, error) { return o.plugins.Diff(ctx, typ, in) })
	for i, d := range decisions {
		// Health is probed at the end, when a service that its package restarted has had time to start.
		if d != nil && (isRemark(d.Verb, d.Severity) || d.Reason.Code == "unhealthy" && string(d.Params) == `{"restart":true}`) {
			decisions[i] = nil
		}
	}
	if err == nil && len(in) > 0 && isUnit(in[0].Resource) {
		err = o.addRestarts(ctx, in, decisions)
	}
	return decisions, err
}

func decision(verb drift.Verb, params json.RawMessage, code, text string, change drift.Change) *drift.Decision {
	return &drift.Decision{Verb: verb, Params: params, Severity: drift.SeverityDrift, Reason: drift.Reason{Code: code, Text: text}, Changes: []drift.Change{change}}
}

// decide returns the action for a resource of the patch itself, and nil for one that had drifted before.
func (p *Patch) decide(ctx context.Context, id string) *drift.Decision {
	if u, ok := p.changes[id]; ok {
		return p.decidePackage(ctx, u)
	}
	if id != drift.RebootID || p.Rebooting() {
		return nil
	}
	why, what := RebootDue(), "reboot"
	if why == "" && !p.upgrading() {
		return nil
	} else if why == "" {
		why, what = "the updates may need a reboot", "reboot if the updates need it"
	}
	return decision(drift.Run, object{"command": rebootCommand}.json(), "reboot-due", why, drift.Change{What: what})
}

func (p *Patch) decidePackage(ctx context.Context, u drift.Update) *drift.Decision {
	s, err := p.Packages.Package(ctx, u.Name)
	install := func(code, text, what string) *drift.Decision {
		return decision(drift.Install, object{"version": u.To}.json(), code, text, drift.Change{What: what, To: u.To})
	}
	switch {
	case err != nil:
		return &drift.Decision{Verb: drift.Noop, Severity: drift.SeverityError, Reason: drift.Reason{Code: "unobservable", Text: err.Error()}}
	case u.To == drift.NoVersion && (s.Installed || s.Half):
		return decision(drift.Remove, object{}.json(), "old-kernel", "it belongs to an old kernel that nothing needs", drift.Change{What: "remove old kernel", From: s.Version})
	case u.To == drift.NoVersion:
		return nil
	case s.Half:
		return install("half-installed", "dpkg left it unfinished: "+s.Status, "finish installing")
	case !s.Installed:
		return install("not-installed", "an update needs it", "new dependency")
	case s.Version != u.To:
		change := drift.Change{What: "update", From: s.Version, To: u.To}
		if u.Security {
			change.What = "security update"
		}
		return decision(drift.Upgrade, object{"from": s.Version, "to": u.To, "downgrade": false}.json(), "version-differs",
			"version "+s.Version+" is installed, and "+u.To+" is available", change)
	case !s.Automatic && slices.Contains(p.before.Automatic, u.Name):
		return install("mark-differs", "an unfinished patch left it marked as manually installed", "mark as automatic")
	}
	if interrupted, _ := p.Packages.Interrupted(ctx); interrupted && u.From == u.To { // the database was read above
		return install("dpkg-interrupted", "an earlier run of dpkg was interrupted", "complete an interrupted run of dpkg")
	}
	return nil
}

// restartParams mark the restarts that the patch decides on, and not a plugin.
const restartParams = `{"patch":true,"restart":true}`

// addRestarts restarts the services that run old code or that the upgrade has stopped. Any action
// of the plugin but a reload goes first, and the next pass decides again.
func (p *Patch) addRestarts(ctx context.Context, in []drift.DiffInput, decisions []*drift.Decision) error {
	services, err := readServices(ctx, p.services)
	users, failure := p.users()
	p.mu.Lock()
	defer p.mu.Unlock()
	for i, d := range decisions {
		_, name := in[i].Resource.Owned()
		s := services[name]
		if s == nil || d != nil && canonical.Members(d.Params).Get("reload") == nil {
			continue
		}
		var code, text string
		// A restarted service that again maps a deleted file which no package had deletes that file itself.
		isRestarted := p.restarted[in[i].Resource.ID]
		at := slices.IndexFunc(users, func(u user) bool { return s.renews(u) && (u.packaged || !isRestarted) })
		switch {
		case at >= 0 && users[at].library != "" && users[at].replaced:
			code, text = "stale", "may run the old code of package "+users[at].library
		case at >= 0 && users[at].library != "":
			code, text = "input-changes", "may have loaded code of package "+users[at].library
		case at >= 0 && users[at].replaced:
			code, text = "stale", "maps the replaced file "+users[at].file
		case at >= 0:
			code, text = "input-changes", "maps "+users[at].file+" of package "+p.replaces[merged(users[at].file)]
		case s.down() && slices.Contains(p.before.Running, name):
			code, text = "not-running", "ran before the patch and is "+s["ActiveState"]
		default:
			continue
		}
		decisions[i] = decision(drift.Start, []byte(restartParams), code, text, drift.Change{What: "restart"})
		if isRestarted {
			decisions[i].Blocked = "a restart did not help: it " + text
		}
	}
	return cmp.Or(err, failure)
}
