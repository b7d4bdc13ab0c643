package undo

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/initroot"
	"gyrum.ai/internal/util/tool"
)

// Pending is an apply that systemd undoes unless somebody confirms it in time.
type Pending struct {
	Run      string    `json:"run"`
	Deadline time.Time `json:"deadline"`
	// Login is the login session of the apply. It is empty if the apply did not come from one.
	Login string `json:"login,omitempty"`
}

const unitName = files.UndoUnit

// unitDir is a folder that systemd reads after a reboot too.
var unitDir = "/etc/systemd/system"

// ReadPending returns the apply that waits for its confirmation. It returns nil if there is none.
func ReadPending(stateDir string) (*Pending, error) {
	p := &Pending{}
	waits, err := state.Pending.Read(files.Own(fsys.System("/")), stateDir, p)
	if err != nil {
		if !errors.Is(err, fs.ErrPermission) && !errors.Is(err, drift.ErrNewer) {
			err = fmt.Errorf("%w; if the file is damaged, remove it", err)
		}
		return nil, fmt.Errorf("the apply that is awaiting confirmation: %w", err)
	}
	if !waits {
		return nil, nil
	}
	return p, nil
}

// Arm lets systemd undo a run after some time. If the machine reboots in the meantime, the time begins again.
func Arm(ctx context.Context, stateDir, run string, within time.Duration) error {
	if _, err := os.Stat("/run/systemd/system"); err != nil || initroot.Check() != nil {
		return errors.New("--confirm-within needs systemd, which does not run here")
	}
	program, err := os.Executable()
	if err != nil {
		return err
	}
	deadline := time.Now().Add(within).UTC().Truncate(time.Second)
	service := "[Unit]\nDescription=Undo the gyrum apply " + run + ", which nobody confirmed\n" +
		"[Service]\nType=exec\nExecStart=" + tool.SystemdQuote(program) + " confirm --undo --state-dir " + tool.SystemdQuote(stateDir) + "\n" +
		"KillMode=process\n" + // as in gyrum-apply@.service
		fmt.Sprintf("RestartForceExitStatus=%d\nRestartSec=2\n", drift.ExitLocked) // while the apply still runs
	timer := "[Unit]\nDescription=Undo the gyrum apply " + run + " unless somebody confirms it\n" +
		fmt.Sprintf("[Timer]\nOnActiveSec=%dms\nAccuracySec=100ms\n[Install]\nWantedBy=timers.target\n", within.Milliseconds())
	// A power cut must not leave the changes without the timer.
	tree := files.WritableOwn(fsys.System("/"))
	if err := state.Pending.Write(tree, stateDir, Pending{Run: run, Deadline: deadline, Login: Login()}); err != nil {
		return errors.Join(err, Disarm(ctx, stateDir))
	}
	for name, text := range map[string]string{
		filepath.Join(unitDir, unitName+".service"): service,
		filepath.Join(unitDir, unitName+".timer"):   timer,
	} {
		if err := tree.Replace(name, []byte(text), files.Owner{Mode: 0o644}); err != nil {
			return errors.Join(err, Disarm(ctx, stateDir))
		}
	}
	if err := errors.Join(manage(ctx, "daemon-reload"), manage(ctx, "enable", "--now", unitName+".timer")); err != nil {
		return errors.Join(err, Disarm(ctx, stateDir))
	}
	if err := syncPending(stateDir); err != nil {
		return errors.Join(err, Disarm(ctx, stateDir))
	}
	return nil
}

// Rearm lets the time begin again. An apply calls it when it has ended, so that there is time to confirm however long it took.
func Rearm(ctx context.Context) error {
	return errors.Join(Suspend(ctx), manage(ctx, "start", unitName+".timer"))
}

// Suspend stops the timer, and the undo that it may have started during a long apply. That undo tries again until the apply has ended, and
// would then remain as a failed unit.
func Suspend(ctx context.Context) error {
	err := errors.Join(manage(ctx, "stop", unitName+".timer"), manage(ctx, "stop", unitName+".service"))
	_ = manage(ctx, "reset-failed", unitName+".service") // it fails if systemd has unloaded the unit
	return err
}

// Disarm keeps the changes of the apply that waited for its confirmation.
func Disarm(ctx context.Context, stateDir string) error {
	err := manage(ctx, "disable", "--now", unitName+".timer")
	for _, name := range []string{filepath.Join(unitDir, unitName+".timer"), filepath.Join(unitDir, unitName+".service"), state.Pending.Path(stateDir)} {
		if removed := os.Remove(name); removed != nil && !errors.Is(removed, fs.ErrNotExist) {
			err = errors.Join(err, removed)
		}
	}
	return errors.Join(err, syncPending(stateDir), manage(ctx, "daemon-reload"))
}

// syncPending makes the presence or absence of the pending apply's files survive a power cut. systemctl does not flush the link that
// enables the timer. Without it, a lockout would stay; if it came back, the timer would undo a confirmed apply.
func syncPending(stateDir string) error {
	var errs []error
	for _, dir := range []string{filepath.Join(unitDir, "timers.target.wants"), unitDir, stateDir} {
		errs = append(errs, syncDir(dir))
	}
	return errors.Join(errs...)
}

// syncDir makes the entries of a directory durable, if it exists.
func syncDir(path string) error {
	resolved, err := filepath.EvalSymlinks(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	tree := files.WritableOwn(fsys.System("/"))
	dir, err := tree.OpenWritable(resolved)
	if err != nil {
		return err
	}
	defer dir.Close()
	if err := dir.Sync(); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}

// Needs reports whether the timer of an unconfirmed apply runs a program in this directory.
func Needs(dir string) bool {
	unit, err := os.ReadFile(filepath.Join(unitDir, unitName+".service"))
	if err != nil {
		return !errors.Is(err, fs.ErrNotExist)
	}
	return strings.Contains(string(unit), "ExecStart="+strings.TrimSuffix(tool.SystemdQuote(dir), `"`)+"/")
}

// Login returns the login session of this process, and "" if it does not belong to one.
func Login() string {
	raw, _ := os.ReadFile("/proc/self/cgroup")
	for part := range strings.SplitSeq(string(raw), "/") {
		if session, ok := strings.CutPrefix(strings.TrimSpace(part), "session-"); ok {
			return strings.TrimSuffix(session, ".scope")
		}
	}
	return ""
}

// manage asks the systemd of this root directory to do something.
func manage(ctx context.Context, verb string, args ...string) error {
	if err := initroot.Check(); err != nil {
		return err // in a chroot, systemctl does nothing and succeeds
	}
	_, err := tool.Systemctl(ctx, time.Minute, verb, args...)
	return err
}
