package dryrun

import (
	"bufio"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"gyrum.ai/app/rehearse/copyjob"
	"gyrum.ai/app/rehearse/hostscan"
	"gyrum.ai/app/ui/filediff"
	"gyrum.ai/internal/system/inventory"
	"gyrum.ai/internal/util/subpath"
)

// Recording is what a copy observed while a command ran.
type Recording struct {
	Exit    int
	Started time.Time
	// Program is the name of the command. Text is its command line, with its input and the scripts that it names.
	Program, Text string
	Before, After hostscan.State
	// Phases has only those that changed something.
	Phases []*Phase
	// Kernel has the network parameters that the command changed. The copy cannot change other kernel parameters.
	Kernel []Change
	// Contents has the final content of the files that the command wrote, and of the changed files in /etc.
	Contents map[string][]byte
	Unknown  []inventory.Unknown
}

// Phase is one run of dpkg, or the part of the command between two.
type Phase struct {
	// Apt is the command line of the apt that ran dpkg. It is empty for a phase of the command itself.
	Apt string
	// Files has the new entries of the paths that changed.
	Files   map[string]hostscan.Entry
	Changes inventory.Changes
	hostscan.Attribution
	// Restarts is set only for a phase of the command itself.
	Restarts []Restart
}

// OwnPaths returns the paths that neither dpkg nor a service wrote.
func (p *Phase) OwnPaths() []string {
	return slices.DeleteFunc(hostscan.Keys(p.Files), func(path string) bool { return p.Foreign[path] })
}

func (p *Phase) changedPackages() bool { return len(p.Changes.Packages) > 0 }

// With these hooks, apt waits for the recorder before and after it runs dpkg, which separates what packages do from what the command
// does itself.
const (
	hookPath    = "/etc/apt/apt.conf.d/99-steps-gyrum-rehearsal"
	hookEvents  = copyjob.WorkDir + "/events"
	hookAnswers = copyjob.WorkDir + "/answers"
	hooks       = `DPkg::Pre-Invoke {"test -p ` + hookEvents + ` || exit 0; echo apt $(xargs -0 </proc/$PPID/cmdline) >` + hookEvents + `; read x <` + hookAnswers + `";};
DPkg::Post-Invoke {"test -p ` + hookEvents + ` || exit 0; echo done >` + hookEvents + `; read x <` + hookAnswers + `";};
`
)

// recorder follows a command inside the copy.
type recorder struct {
	Recording
	tracker *hostscan.Tracker
	current *Phase
	// runs describes the services at the start of the current phase.
	runs map[string]serviceRun
}

func record(c *script, tracker *hostscan.Tracker) (*Recording, error) {
	events, errEvents := fifo(hookEvents)
	answers, errAnswers := fifo(hookAnswers)
	if err := errors.Join(errEvents, errAnswers, os.WriteFile(hookPath, []byte(hooks), 0o644)); err != nil {
		return nil, err
	}
	tracker.Reader = hostscan.ThisHost(c.Types...).Reader()
	r := &recorder{tracker: tracker}
	if err := r.start(c); err != nil {
		return nil, err
	}
	parameters := networkParameters(os.DirFS("/proc/sys"))

	ended := make(chan error, 1)
	go func() {
		ended <- c.run(&r.Exit)
		fmt.Fprintln(events, "exit")
	}()
	lines := bufio.NewScanner(events)
	for lines.Scan() && lines.Text() != "exit" {
		r.endPhase()
		if strings.HasPrefix(lines.Text(), "apt ") {
			r.beginPhase(lines.Text())
		} else {
			r.beginPhase("")
		}
		fmt.Fprintln(answers)
	}
	if err := <-ended; err != nil {
		return nil, err
	}
	r.endPhase()

	r.Kernel = parameterChanges(parameters, networkParameters(os.DirFS("/proc/sys")))
	_ = os.Remove(hookPath) // the command may have removed it
	r.finish()
	return &r.Recording, nil
}

func fifo(path string) (*os.File, error) {
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		return nil, err
	}
	return os.OpenFile(path, os.O_RDWR, 0)
}

func (r *recorder) start(c *script) error {
	r.Started = time.Now()
	r.Program = c.name()
	r.Text = c.text()
	if c.Services {
		r.Before.Facts = r.tracker.Stable()
	} else {
		r.Before.Facts = r.tracker.Settle(func(inventory.Facts) bool { return true })
	}
	if err := r.tracker.Start(); err != nil {
		return err
	}
	r.Before.Files = maps.Clone(r.tracker.Disk.Final(nil))
	r.runs = r.serviceRuns()
	r.beginPhase("")
	return nil
}

func (r *recorder) beginPhase(apt string) {
	r.current = &Phase{Apt: apt}
	r.tracker.BeginStep()
}

func (r *recorder) endPhase() {
	p := r.current
	before := r.tracker.Facts
	p.Files = r.tracker.Disk.Scan()
	r.tracker.Update(p.Files)
	p.Changes.Add(before, r.tracker.Facts)
	p.Attribution = r.tracker.Attribute(p.Files, hostscan.Step{OnlyNamed: p.Apt != "", ChangedPackages: p.changedPackages()})

	runs := r.serviceRuns()
	if p.Apt == "" {
		p.Restarts = restarts(r.runs, runs)
	}
	r.runs = runs

	hasEffect := len(p.OwnPaths()) > 0 || len(p.Changes.Keys) > 0 || len(p.Restarts) > 0 || p.TouchedData
	if hasEffect {
		r.Phases = append(r.Phases, p)
	}
}

func (r *recorder) finish() {
	r.After.Facts = r.tracker.Stable()
	r.After.Files = r.tracker.Disk.Final(nil)
	r.Unknown = r.tracker.Unknown

	r.Contents = map[string][]byte{}
	for _, p := range r.Phases {
		if paths := p.OwnPaths(); len(paths) <= hostscan.MaxPaths {
			r.After.ReadContents(r.Contents, paths, hostscan.MaxFile)
		}
	}
	configuration := slices.DeleteFunc(hostscan.Keys(r.After.Files), func(path string) bool { return !subpath.Within(path, "/etc") })
	r.After.ReadContents(r.Contents, configuration, filediff.MaxSize) // for the diffs of what packages changed
}
