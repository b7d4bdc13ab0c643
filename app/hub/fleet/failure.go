package fleet

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/engine/status"
	"gyrum.ai/internal/drift"
)

// failureIn returns why an apply or a rollout failed on a host that has not recovered since, or "".
func failureIn(r *message.Report) string {
	if a, has := ongoingFailure(r.Approvals); has {
		return "rollout failed: " + a.Why
	}
	if r.Status == nil || r.Status.Apply == nil || r.Status.Apply.ExitCode == drift.ExitOK {
		return ""
	}
	if !slices.ContainsFunc(r.Status.Differences, func(d status.Difference) bool {
		// A command that runs in every apply is only a warning, unless it is what failed.
		return (d.Severity == drift.SeverityDrift || strings.HasPrefix(r.ApplyError, d.Resource.ID+": ")) && !d.Since.After(r.Status.Apply.At)
	}) {
		return "" // what it left undone has been repaired or withdrawn
	}
	return "last apply failed: " + cmp.Or(r.ApplyError, "see gyrum history on the host")
}

// ongoingFailure returns the newest failed rollout from which a host has not recovered.
func ongoingFailure(answers []message.Answer) (message.Answer, bool) {
	for _, a := range slices.Backward(answers) {
		if a.Result == string(approval.Failed) && a.Ongoing {
			return a, true
		}
	}
	return message.Answer{}, false
}

// healthIn returns the health of a host and its first problem. Both are empty if the host does not report its health.
func healthIn(r *message.Report) (health, finding string) {
	switch {
	case r.Health == nil:
		return "", ""
	case len(r.Health.Findings) > 0:
		return view.Degraded, short(r.Health.Findings[0])
	case failureIn(r) != "":
		return view.Degraded, shortCause(failureIn(r))
	}
	return view.Healthy, ""
}

// Problems returns a sentence for each problem that the check of a host has found, those of dropped
// access first.
func Problems(r *message.Report) (sentences []string) {
	command := func(name string) string { return "gyrum ssh " + name + " " + r.Host }
	var others []string
	for _, p := range r.Status.Problems(command) {
		if p.Code == drift.DroppedAccess {
			sentences = append(sentences, p.String())
		} else {
			others = append(others, p.String())
		}
	}
	return append(sentences, others...)
}

// warningIn returns the first problem of a host's check with the number of the others, or "".
func warningIn(r *message.Report) string {
	problems := Problems(r)
	switch len(problems) {
	case 0:
		return ""
	case 1:
		return shortCause(problems[0])
	}
	return fmt.Sprintf("%s (1 of %d problems)", shortCause(problems[0]), len(problems))
}

// shortCause is like short, but cuts the middle: the error of a failed command ends with its cause and with advice.
func shortCause(text string) string {
	const head = maxText / 3
	if len(text) <= maxText {
		return text
	}
	return strings.ToValidUTF8(text[:head]+" … "+text[len(text)-(maxText-head):], "")
}

// maxLogs and maxLog limit the hosts of a rollout whose log lines are kept, and the bytes of each. All results are one NATS message.
const maxLogs, maxLog = 10, 4096

// limitLogs shortens and drops log lines in place, and says so in their place.
func limitLogs(hosts []approval.Progress) []approval.Progress {
	const mark = "[cut; the host's journal has more]"
	kept := 0
	for i, p := range hosts {
		switch {
		case p.Log == "":
			continue
		case kept >= maxLogs:
			hosts[i].Log = mark
		case len(p.Log) > maxLog:
			hosts[i].Log = strings.ToValidUTF8(p.Log[:maxLog-len(mark)-1], "") + "\n" + mark
		}
		kept++
	}
	return hosts
}

// obstacleIn returns why the first resource with an error cannot be checked or applied, or "".
func obstacleIn(r *message.Report) string {
	for _, it := range r.Items {
		if it.Severity == drift.SeverityError {
			return it.Resource.ID + ": " + cmp.Or(it.Blocked, it.Reason.Text)
		}
	}
	return ""
}
