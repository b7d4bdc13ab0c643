package agent

import (
	"path/filepath"
	"slices"
	"time"

	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/status"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
)

// State is what the agent remembers in the state folder. It survives the agent.
type State struct {
	Version   string    `json:"version"`
	StartedAt time.Time `json:"started_at"`
	// CheckedAt is when the agent last checked everything, and Why the reason. NextAt is when it does so again at the latest.
	CheckedAt time.Time `json:"checked_at,omitzero"`
	Why       string    `json:"why,omitempty"`
	NextAt    time.Time `json:"next_at,omitzero"`
	// Problem is what keeps the agent from seeing the host as it is. It is empty if there is nothing.
	Problem string `json:"problem,omitempty"`
	// Enforced are the roles that the agent applies. MaxChanges limits how many resources it changes within an hour.
	Enforced   []string `json:"enforced,omitempty"`
	MaxChanges int      `json:"max_changes"`
	// Applies are those that the agent started within the last hour.
	Applies []Apply `json:"applies,omitempty"`
	// Stopped says why the agent no longer applies anything. It is empty while it does.
	Stopped string `json:"stopped,omitempty"`
	// Waits says why nothing can be applied at present, although the host differs.
	Waits string `json:"waits,omitempty"`
	// Known is what differed when the agent last wrote into its log. Untold is set while it has not told other programs since.
	Known  []status.Difference `json:"known,omitempty"`
	Untold bool                `json:"untold,omitempty"`
}

// Apply is an apply that the agent started.
type Apply struct {
	At       time.Time `json:"at"`
	PlanHash string    `json:"plan_hash"`
	// Changes are the resources that the plan changes.
	Changes []string `json:"changes"`
	// Converged is when an apply last brought the host to what is declared, before this plan was made.
	Converged time.Time `json:"-"`
	// Waits says why there is no plan now although the host differs, and Again when it is worth another try.
	Waits string        `json:"-"`
	Again time.Duration `json:"-"`
}

// Changes counts the changes that the agent caused in the hour before a time.
func (s *State) Changes(now time.Time) int {
	n := 0
	for _, a := range s.Applies {
		if !a.old(now) {
			n += len(a.Changes)
		}
	}
	return n
}

func (s *State) forgetOld(now time.Time) {
	s.Applies = slices.DeleteFunc(s.Applies, func(a Apply) bool { return a.old(now) })
}

// old reports whether an apply no longer counts. One in the future is from a time when the clock was wrong, and would count for years.
func (a Apply) old(now time.Time) bool { return now.Sub(a.At).Abs() >= time.Hour }

// overdue is how late a check can be before it counts as a problem. An agent on a full disk cannot write down that it has one.
const overdue = time.Hour

// folder is where the agent of a host keeps its files.
func folder(stateDir string) string { return filepath.Join(stateDir, "agent") }

// Read returns what the agent of a host remembers, and the process that it runs in. The state is nil if there never was an agent, and
// the process is 0 if none runs.
func Read(system fsys.ReadFS, stateDir string) (s *State, process int, err error) {
	s = &State{}
	exists, err := state.Agent.Read(files.Own(system), stateDir, s)
	if err != nil || !exists {
		return nil, 0, err
	}
	running, is := (journal.KernelLock{}).Peek(lockFile(stateDir)).(*journal.LockedError)
	if !is {
		return s, 0, nil
	}
	process = running.Owner.PID
	late := min(time.Since(s.NextAt), time.Since(running.Owner.StartedAt)) // the machine may have been off
	if s.Problem == "" && !s.NextAt.IsZero() && late > overdue && applying(stateDir) == nil {
		s.Problem = "it has recorded no check since " + s.CheckedAt.Local().Format(time.DateTime) + "; journalctl -u gyrum-agent says why"
	}
	return s, process, nil
}

func lockFile(stateDir string) string { return filepath.Join(folder(stateDir), journal.LockName) }
