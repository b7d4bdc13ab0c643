package rebuild

import (
	"slices"
	"time"

	"gyrum.ai/app/rehearse"
	"gyrum.ai/app/rehearse/hostscan"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/verdict"
)

// Result sums up a report.
type Result string

// The results. Partial means that every step passed, but with stand-ins, local secrets, or something that was not verified.
const (
	Rebuilt Result = "rebuilt"
	Partial Result = "partial"
	Failed  Result = "failed"
)

// The steps, in their order.
const (
	stepBase   = "base"
	stepBoot   = "boot"
	stepLists  = "package lists"
	stepApply  = "apply"
	stepAgain  = "second apply"
	stepReboot = "reboot"
	stepCheck  = "check"
	stepProbes = "probes"
)

// Report is what a fresh rehearsal showed.
type Report struct {
	Host   string `json:"host"`
	Result Result `json:"result"`
	Exit   int    `json:"exit_code"`
	// FailedStep is the name of the first step that failed.
	FailedStep string  `json:"failed_step,omitempty"`
	Base       Base    `json:"base"`
	Steps      []*Step `json:"steps"`
	// StandIns are the secrets that got a generated value. LocalSecrets were read from the host itself, and would be lost with it.
	StandIns     []Remark `json:"stand_ins"`
	LocalSecrets []string `json:"local_secrets"`
	// NotShown is what the rehearsal has not verified.
	NotShown []Remark `json:"not_shown"`
	// Skipped has the subjects in NotShown that no limit of a container excuses. They make the exit code 2.
	Skipped []string `json:"skipped"`
	// Comparison is set by Compare.
	Comparison *hostscan.Comparison `json:"comparison,omitempty"`
	// Reads is what the live host's services read while they start. Compare sets it too.
	Reads *rehearse.ReadsReport `json:"reads,omitempty"`
}

// Base describes the root file system before the first apply.
type Base struct {
	Release string `json:"release"`
	// Path is the value of --base. Without it, the base was built from Sources.
	Path    string   `json:"path,omitempty"`
	Sources []string `json:"sources,omitempty"`
	Cached  bool     `json:"cached"`
}

// Step is a step that has run.
type Step struct {
	Name     string        `json:"name"`
	Exit     int           `json:"exit_code"`
	Duration time.Duration `json:"duration_ns"`
	Error    string        `json:"error,omitempty"`
	// Executed is the first report of an apply. After is its second report, or the report of the check.
	Executed *drift.Report `json:"executed,omitempty"`
	After    *drift.Report `json:"after,omitempty"`
	// Findings are about services, with their logs.
	Findings []verdict.Finding `json:"findings,omitempty"`

	// isEmpty is set if the step had nothing to test.
	isEmpty bool
	// printed has Executed and After as the apply has printed them.
	printed []byte
}

func (s *Step) applied() []drift.Item {
	return slices.DeleteFunc(slices.Clone(s.Executed.Items), func(it drift.Item) bool { return it.Result == nil || it.Result.Status != drift.Applied })
}

// Remark explains a resource, a secret or a fact of the host record.
type Remark struct {
	Subject string `json:"subject"`
	Text    string `json:"text"`
}

// ExitCode returns that of the first step that failed, or else that of drift if something was skipped.
func (r *Report) ExitCode() int { return r.Exit }

func (r *Report) conclude() {
	if r.Result = Rebuilt; len(r.StandIns)+len(r.LocalSecrets)+len(r.NotShown) > 0 {
		r.Result = Partial
	}
	for _, s := range r.Steps {
		if s.Exit != drift.ExitOK && r.FailedStep == "" {
			r.Result, r.Exit, r.FailedStep = Failed, s.Exit, s.Name
		}
	}
	if r.Result == Partial && len(r.Skipped) > 0 {
		r.Exit = drift.ExitDrift
	}
}
