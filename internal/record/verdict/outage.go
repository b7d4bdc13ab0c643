package verdict

import (
	"context"
	"slices"
	"strings"
)

// Outages returns the services that were active before a change, and are down or in a loop after it, although the catalog does not stop
// them. worse are the findings of Judge, and failed the resources whose action has failed.
func Outages(before, now Snapshot, worse []Finding, failed []string) (services []string) {
	for _, name := range before.Active {
		was, is := before.Units[name], now.Units[name]
		subject := Finding{Subject: name}
		wasBroken := slices.ContainsFunc(before.Findings, subject.isOutageOfSameUnit)
		if wasBroken || is.Stopped || is.Job {
			continue
		}
		isBroken := slices.ContainsFunc(worse, func(f Finding) bool { return f.ServiceDown() == name })
		// Judge reports this only as drift, which it may excuse.
		hasEnded := is.Inactive && strings.HasSuffix(is.Resource, ":"+name)
		// The action gives up at the first exit, and the snapshot may then fall between two exits. A restart resets systemd's counter, which
		// may have its old value again by then.
		hasCrashed := is.Restarts > 0 && is.Restarts != was.Restarts || slices.ContainsFunc(now.History[name].exitsSince(before.At), Run.hasFailed)
		exitsAfterAction := slices.Contains(failed, is.Resource) && hasCrashed
		if isBroken || hasEnded || exitsAfterAction {
			services = append(services, name)
		}
	}
	return services
}

// ServiceDown returns the service that does not stay up according to a finding, or "".
func (f Finding) ServiceDown() string {
	name := f.Subject
	if IsContainer(name) { // also one that fails its own health check
		return name
	}
	if f.Kind == Drift && f.Aspect == "not-running" {
		_, name, _ = strings.Cut(name, ":")
	} else if !f.isOutage() && f.Kind != Restarted {
		return ""
	}
	if !strings.HasSuffix(name, ".service") {
		return ""
	}
	return name
}

type answersKey struct{}

// JudgingAnswers returns a context in which a wrong answer to an HTTP probe can be an outage too.
func JudgingAnswers(ctx context.Context) context.Context {
	return context.WithValue(ctx, answersKey{}, true)
}

// JudgesAnswers reports whether a context is from JudgingAnswers.
func JudgesAnswers(ctx context.Context) bool { return ctx.Value(answersKey{}) != nil }
