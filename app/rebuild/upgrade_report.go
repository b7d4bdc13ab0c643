package rebuild

import (
	"fmt"
	"io"
	"strings"
	"time"

	"gyrum.ai/app/ui/text"
	"gyrum.ai/internal/util/words"
)

// DecisionKind is a class of decisions.
type DecisionKind string

// The kinds of decisions, in the order of a report.
const (
	FailedUpgrade  DecisionKind = "upgrade"
	FailedService  DecisionKind = "service"
	BrokenProgram  DecisionKind = "program"
	GonePackage    DecisionKind = "package"
	OldDatabase    DecisionKind = "database"
	OldEnvironment DecisionKind = "environment"
	UnreadFile     DecisionKind = "unread_file"
	ChangedDefault DecisionKind = "configuration"
	OldSource      DecisionKind = "source"
	FailedResource DecisionKind = "resource"
)

var decisionKinds = []DecisionKind{FailedUpgrade, FailedService, BrokenProgram, GonePackage, OldDatabase, OldEnvironment, UnreadFile, ChangedDefault, OldSource, FailedResource}

// Decision is something to settle before the real upgrade.
type Decision struct {
	Kind    DecisionKind `json:"kind"`
	Subject string       `json:"subject"`
	Text    string       `json:"text"`
	Advice  string       `json:"advice"`
	Log     []string     `json:"log,omitempty"`
	// Diff leads from the host's file to the new packaged one. It has no secrets.
	Diff []string `json:"diff,omitempty"`
}

// UpgradeReport is what the upgrade of a copy showed.
type UpgradeReport struct {
	Host      string     `json:"host"`
	From      string     `json:"from"`
	To        string     `json:"to"`
	Exit      int        `json:"exit_code"`
	Memory    Memory     `json:"memory"`
	Decisions []Decision `json:"decisions"`
	// Interruptions are the failures of apt-get that a later attempt has overcome.
	Interruptions []Remark `json:"interruptions"`
	// Running has the services that run in the copy at the end.
	Running []string `json:"running"`
	// News has what the upgraded packages announce.
	News []News `json:"news"`
	// NotShown is what the rehearsal has not verified.
	NotShown []Remark      `json:"not_shown"`
	Duration time.Duration `json:"duration_ns"`
}

// ExitCode is that of drift if something needs a decision.
func (r *UpgradeReport) ExitCode() int { return r.Exit }

// shownLogLines is the number of a service's log lines that are printed without --verbose.
const shownLogLines = 3

// Print writes the report as text. Consecutive decisions with the same advice share one line for it.
func (r *UpgradeReport) Print(w io.Writer, style text.Style, o text.Options) {
	if o.Verbose {
		r.printNews(w, style)
	}
	for i, d := range r.Decisions {
		if o.Quiet {
			break
		}
		fmt.Fprintln(w, style.Bold(text.Clean(d.Text)))
		log := d.Log
		if !o.Verbose {
			log = tellingLines(log)
		}
		for _, line := range append(log, text.DiffLines(d.Diff)...) {
			fmt.Fprintf(w, "      %s\n", text.FileLine(line))
		}
		if i+1 == len(r.Decisions) || r.Decisions[i+1].Advice != d.Advice {
			fmt.Fprintf(w, "  %s\n", text.Clean(d.Advice))
		}
	}
	if !o.Quiet {
		printRemarks(w, style, "expect during the upgrade", r.Interruptions)
		printRemarks(w, style, "not verified", r.NotShown)
		fmt.Fprintln(w)
	}
	summary := "nothing needs a decision"
	if len(r.Decisions) > 0 {
		summary = words.Count(len(r.Decisions), "decision") + " to make"
	}
	fmt.Fprintf(w, "%s to %s: %s, host %s, %s\n", text.Clean(r.From), r.To, summary, text.Clean(r.Host), text.Duration(r.Duration))
}

func (r *UpgradeReport) printNews(w io.Writer, style text.Style) {
	for _, entry := range r.News {
		fmt.Fprintln(w, style.Bold(text.Clean("news of "+entry.Package+" "+entry.Version+":")))
		for line := range strings.SplitSeq(entry.Text, "\n") {
			fmt.Fprintln(w, text.FileLine(line))
		}
		fmt.Fprintln(w)
	}
}

// tellingLines returns the last few lines of a log, and prefers the service's own to those of systemd.
func tellingLines(log []string) []string {
	var own []string
	seen := map[string]bool{}
	for _, line := range log {
		if !systemdLine().MatchString(line) && !seen[line] {
			seen[line] = true
			own = append(own, line)
		}
	}
	if len(own) == 0 {
		own = log
	}
	return own[max(0, len(own)-shownLogLines):len(own):len(own)]
}
