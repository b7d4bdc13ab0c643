// Package doctor finds out whether what is deployed on this machine works. That is another question than whether it is as
// declared: a host can be in sync while its service crashes. It only reads.
//
//	findings := doctor.Examine(ctx, doctor.Machine{StateDir: dir, Units: units})
package doctor

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"gyrum.ai/engine/containers"
	"gyrum.ai/engine/host"
	"gyrum.ai/internal/record/verdict"
)

// Machine is what is known about the machine before it is examined.
type Machine struct {
	StateDir string
	// Units are the managed units, Files the paths of managed files.
	Units, Files []string
	// Started has the resource id of each unit that must run. Stopped lists those that must not.
	Started map[string]string
	Stopped []string
	// Endpoints are those that may be asked.
	Endpoints host.Endpoints
	// Containers is what the engine has found. Without it, Examine takes all containers for
	// undeclared.
	Containers *containers.Examination
	// Enabled lists the units that must start at boot.
	Enabled []string
	// Secrets returns what is wrong with the references to secrets, by reference.
	Secrets func(ctx context.Context) map[string]error
	// Hide replaces secrets in a text. It may be nil.
	Hide func(string) string
	Now  time.Time
}

// Finding is something that does not work.
type Finding struct {
	// Kind and Subject identify the finding, such as failed-unit and the unit's name.
	Kind    verdict.Kind `json:"kind"`
	Subject string       `json:"subject,omitempty"`
	// Aspect distinguishes findings of one kind and subject.
	Aspect string `json:"aspect,omitempty"`
	// What says in one sentence what is wrong.
	What string `json:"what"`
	// Details are more lines about it, such as the last messages of a unit.
	Details []string `json:"details,omitempty"`
	// Next is the command that helps next.
	Next string `json:"next"`
}

// FailsProbe follows the name of an unhealthy unit in Finding.What.
const FailsProbe = " fails its health probe"

// Unsynchronized is the Finding.What of a clock without NTP. It is missing whenever systemd-timedated does not answer, so its appearance
// does not show that a change has caused it.
const Unsynchronized = "the clock is not synchronized, so it may be wrong"

// toolTime is how long a command of an examination may take.
const toolTime = 10 * time.Second

// Examine returns what does not work, in a fixed order. A query without an answer is a finding too.
func Examine(ctx context.Context, m Machine) []Finding {
	found, surveyed := examine(ctx, m)
	found = append(found, down(ctx, m, surveyed.states)...)
	found = append(found, brokenContainers(ctx, m)...)
	found = append(found, jobs(ctx, m)...)
	found = append(found, presentedCertificates(ctx, m, found)...)
	found = append(found, stalledLists(ctx, m)...)
	var logged []*verdict.Finding
	for _, f := range found {
		logged = append(logged, &verdict.Finding{Kind: f.Kind, Subject: f.Subject})
	}
	AddLogs(ctx, m, logged)
	for i, f := range logged {
		found[i].Details = append(found[i].Details, f.Log...)
	}
	return found
}

func examine(ctx context.Context, m Machine) (all []Finding, surveyed unitSurvey) {
	examinations := []func(context.Context, Machine) []Finding{listening, secrets, certificates, disks, stateFolder, packages, unfinishedPatch, sources, clock}
	found := make([][]Finding, len(examinations))
	var wait sync.WaitGroup
	for i, examine := range examinations {
		wait.Go(func() { found[i] = examine(ctx, m) })
	}
	all, surveyed = units(ctx, m)
	wait.Wait()
	return append(append([]Finding{}, all...), slices.Concat(found...)...), surveyed
}

// Snapshot returns the findings of Examine and some more for a verdict.
func Snapshot(ctx context.Context, m Machine, more []Finding) verdict.Snapshot {
	resolver := askNameServers(ctx, m.Endpoints.ResolvConf)
	found, surveyed := examine(ctx, m)
	s := snapshot(append(found, more...), surveyed)
	s.Down = snapshot(down(ctx, m, surveyed.states), unitSurvey{}).Findings
	s.Resolver = <-resolver
	return s
}

// Units is like Snapshot, but looks only at units and name servers, which usually takes a few milliseconds.
func Units(ctx context.Context, m Machine) verdict.Snapshot {
	resolver := askNameServers(ctx, m.Endpoints.ResolvConf)
	s := snapshot(units(ctx, m))
	s.Resolver = <-resolver
	return s
}

// snapshot leaves out the findings about short-lived units of gyrum and of logins.
func snapshot(found []Finding, surveyed unitSurvey) verdict.Snapshot {
	s := verdict.Snapshot{Units: surveyed.states, History: surveyed.history, Active: surveyed.active, At: surveyed.at}
	for _, f := range found {
		if !isOfGyrumOrLogin(f.Subject) {
			s.Findings = append(s.Findings, verdict.Finding{Kind: f.Kind, Subject: f.Subject, Aspect: f.Aspect, Text: f.What})
		}
	}
	return s
}

// isOfGyrumOrLogin reports whether a unit is a short-lived one of gyrum, whose outcome is in the journal, or belongs to a login, such
// as su in a package's script.
func isOfGyrumOrLogin(unit string) bool {
	prefixes := []string{"gyrum-apply@", "gyrum-restore@", "gyrum-link@", "gyrum-check.", "gyrum-ssh-", "user@", "user-runtime-dir@", "session-"}
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(unit, prefix) })
}

// unanswered returns the finding for a query that failed.
func unanswered(subject, unknown string, err error, next string) []Finding {
	return []Finding{{Kind: verdict.Unanswered, Subject: subject, What: fmt.Sprintf("it is unknown whether %s: %v", unknown, err), Next: next}}
}
