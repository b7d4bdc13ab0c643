package systemd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/sdbus"
)

// Writer changes units. It implements host.UnitWriter.
type Writer struct {
	units   *Units
	control Control
	save    func(raw []byte) error // stores the records
	sleep   func(context.Context, time.Duration)
	saving  sync.Mutex
	// began precedes all changes of the apply. A later exit of a service is not its habit, because
	// a file that the apply has written can cause it even before the restart.
	began time.Time
}

// NewWriter returns the changing side for the units of u. Tests replace Sleep, so that they do not have to wait.
func NewWriter(u *Units, c Control, save func(raw []byte) error, sleep func(context.Context, time.Duration)) *Writer {
	return &Writer{units: u, control: c, save: save, sleep: sleep, began: time.Now()}
}

// notUpText explains why a unit is not running although its start job succeeded.
func notUpText(name string, p sdbus.Properties) string {
	switch {
	case len(p.Unmet) > 0:
		return fmt.Sprintf("%s was not started, because this condition is not met: %s", name, strings.Join(p.Unmet, ", "))
	case p.ActiveState == "inactive" && p.Type == "oneshot" && !p.RemainAfterExit:
		return fmt.Sprintf(
			"%s ran and exited, as a oneshot service without RemainAfterExit=yes does; it cannot stay started: set RemainAfterExit=yes, or "+
				"declare the timer that starts it", name)
	case p.ActiveState == "inactive":
		return fmt.Sprintf("%s did not stay up: it exited%s%s", name, exitText(p), logHint(name, p))
	case p.ActiveState == "activating":
		return fmt.Sprintf("%s does not stay up: it exited%s and systemd restarts it repeatedly%s", name, exitText(p),
			logHint(name, p))
	}
	return fmt.Sprintf("%s did not stay up: it is %s (%s): %s%s", name, p.ActiveState, p.SubState, resultText(p, ""), logHint(name, p))
}

// logHint names the command that shows the unit's log, if systemd tried to start the unit.
func logHint(name string, p sdbus.Properties) string {
	if p.LoadState != "" && p.LoadState != "loaded" && p.LoadState != "merged" || len(p.Unmet) > 0 {
		return ""
	}
	return "; its log says more: journalctl -u '" + name + "'"
}

// resultText explains systemd's result words.
func resultText(p sdbus.Properties, job string) string {
	switch {
	case p.LoadState == "masked":
		return "it is masked"
	case p.LoadState != "" && p.LoadState != "loaded" && p.LoadState != "merged":
		return strings.TrimSpace("its unit file is " + p.LoadState + " " + p.LoadError)
	case job == "dependency":
		return "a unit that it requires did not start"
	case job == "timeout":
		return "it did not come up within its start timeout"
	case job == "canceled":
		return "its job was canceled by another one"
	case job == "assert" || len(p.Unmet) > 0:
		return "this condition is not met: " + strings.Join(p.Unmet, ", ")
	case p.Result == "start-limit-hit":
		return "it was started too often in a short time (start-limit-hit); systemctl reset-failed clears that"
	case p.Result == "timeout":
		return "it did not come up within its start timeout"
	case p.Result != "" && p.Result != "success":
		return "result " + p.Result + exitText(p)
	case job != "":
		return "the job's result is " + job + exitText(p)
	}
	return "result unknown"
}

// exitText describes how the main process ended.
func exitText(p sdbus.Properties) string {
	switch p.ExecMainCode {
	case 1:
		return fmt.Sprintf(" with exit status %d", p.ExecMainStatus)
	case 2, 3:
		return fmt.Sprintf(" by signal %d", p.ExecMainStatus)
	}
	return ""
}

// Enable creates the links that start the unit at boot. It fails if systemd does not report the unit as enabled
// afterwards.
func (w *Writer) Enable(ctx context.Context, name string) error {
	defer w.units.Forget()
	state, err := w.units.manager.FileState(ctx, name)
	if err == nil && state == "" && len(w.units.quadletsOf(name)) > 0 {
		state, err = "generated", w.Reload(ctx) // the generator has yet to read the quadlet
	}
	if err == nil && state == "generated" {
		return w.switchScript(ctx, name, "enable")
	}
	// An enabled unit may have links that its [Install] section no longer names. If its own file is a link to another folder, that would
	// vanish with them.
	if err == nil && state == "enabled" {
		if was, err := w.units.manager.Properties(ctx, name); err == nil && unitfile.Holds(target(was.Fragment)) {
			if err := w.control.DisableFile(ctx, name); err != nil {
				return err
			}
		}
	}
	carries, err := w.control.EnableFile(ctx, name)
	if err != nil {
		return err
	}
	state, err = w.units.manager.FileState(ctx, name)
	switch {
	case err != nil || state == "enabled":
		return err
	case !carries:
		return fault.New(fault.Failed,
			"%s cannot be enabled: its unit file has no [Install] section; enable the unit that pulls it in", name)
	}
	return fault.New(fault.Failed, "%s was enabled, but systemd calls it %s", name, stateText(state))
}

// Disable removes the links from /etc/systemd/system. It fails if systemd still reports the unit as enabled afterwards.
func (w *Writer) Disable(ctx context.Context, name string) error {
	defer w.units.Forget()
	if state, err := w.units.manager.FileState(ctx, name); err == nil && state == "generated" {
		return w.switchScript(ctx, name, "disable")
	}
	if err := w.disableFiles(ctx, name); err != nil {
		return err
	}
	state, err := w.units.manager.FileState(ctx, name)
	if err == nil && state == "enabled" {
		err = fault.New(fault.Failed,
			"%s was disabled, but systemd still calls it enabled: a link outside of /etc/systemd/system does that", name)
	}
	return err
}

// LinksOutdate implements host.UnitWriter. Versions of systemd differ in this. Where links outdate anything, they outdate all units.
// A new alias cannot wait for a daemon-reload by somebody else, which may lose the state of its unit.
func (w *Writer) LinksOutdate(ctx context.Context, names []string) (bool, error) {
	if bus, isReal := w.control.(*Bus); isReal {
		aliases, err := bus.unreadAliases(ctx)
		if err != nil || len(aliases) > 0 {
			return true, err
		}
	}
	i := slices.IndexFunc(names, func(name string) bool { return !sdbus.IsTemplate(name) })
	if i < 0 {
		return true, nil // a template has no state
	}
	p, err := w.units.manager.Properties(ctx, names[i])
	return p.NeedReload, err
}

// Mask makes it impossible to start a unit.
func (w *Writer) Mask(ctx context.Context, name string) error { return w.mask(ctx, name, true) }

// Unmask makes it possible again to start a unit.
func (w *Writer) Unmask(ctx context.Context, name string) error { return w.mask(ctx, name, false) }

func (w *Writer) mask(ctx context.Context, name string, masked bool) error {
	defer w.units.Forget()
	if err := w.control.MaskFile(ctx, name, masked); err != nil {
		return err
	}
	_, state, err := w.units.queryUnit(ctx, name)
	if err == nil && (state == "masked") != masked {
		return fault.New(fault.Failed, "%s is still %s: a file in /etc/systemd/system or in /run/systemd/system decides that", name, stateText(state))
	}
	return err
}

func stateText(state string) string {
	return cmp.Or(state, "not found")
}

// LastLoad returns when the manager last read all unit files, and remembers the time. It returns zero if the manager
// cannot be asked.
func (w *Writer) LastLoad(ctx context.Context) int64 {
	w.units.Forget()
	l, err := w.units.loadTimes(ctx)
	if err != nil {
		return 0
	}
	return l.Last
}

// UnitFileAppeared remembers the ctime of a packaged unit file that an effect has added.
func (w *Writer) UnitFileAppeared(path string, ctime int64) {
	w.units.mu.Lock()
	defer w.units.mu.Unlock()
	w.units.appeared[strings.TrimPrefix(path, "/usr")] = ctime
}

// Reload makes the manager read all unit files again.
func (w *Writer) Reload(ctx context.Context) error {
	w.LastLoad(ctx)
	defer w.units.Forget()
	return w.control.Reload(ctx)
}

// Failed lists the failed units for a name: the unit itself, or the instances of a template.
func (w *Writer) Failed(ctx context.Context, name string) ([]string, error) {
	if err := sdbus.CheckName(name); err != nil {
		return nil, err
	}
	pattern := name // a name contains no *, ? or [, and in systemd's patterns a backslash stands for itself
	if sdbus.IsTemplate(name) {
		i := strings.LastIndexByte(name, '.')
		pattern = name[:i] + "*" + name[i:]
	}
	return w.units.manager.Failed(ctx, pattern)
}

// ResetFailed clears the failed state of one unit.
func (w *Writer) ResetFailed(ctx context.Context, name string) error {
	defer w.units.Forget()
	return w.control.ResetFailed(ctx, name)
}
