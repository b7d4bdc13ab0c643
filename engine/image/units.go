package image

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/util/canonical"
	"gyrum.ai/internal/util/tool"
)

// onFiles runs a verb of systemctl on the unit files of this root directory. With --root, it contacts no service manager.
func onFiles(ctx context.Context, verb, unit string) (string, error) {
	return tool.Systemctl(ctx, time.Minute, verb, "--root=/", "--", unit)
}

// preset returns the file that keeps a unit disabled. A first boot without a machine ID enables every unit that no preset disables.
func preset(unit string) (path, content string) {
	return "/etc/systemd/system-preset/00-gyrum-" + unit + ".preset", "disable " + unit + "\n"
}

// Units implements host.Units with the files on disk.
type Units struct {
	enabled map[string]string // the declared value, for the units that have one and are not masked
}

// NewUnits returns the units of an image with these resources.
func NewUnits(resources []drift.Resource) Units {
	u := Units{enabled: map[string]string{}}
	for i := range resources {
		declared := canonical.Members(resources[i].Declared)
		if kind, name := resources[i].Owned(); kind == drift.Unit && string(declared.Get("masked")) != "true" {
			u.enabled[name] = string(declared.Get("enabled"))
		}
	}
	return u
}

// Forget does nothing, because nothing is cached.
func (Units) Forget() {}

// Unit returns the enable state that a unit will have after the first boot.
func (u Units) Unit(ctx context.Context, q host.UnitQuery) (host.UnitState, error) {
	s := host.UnitState{LoadState: "not-found", ActiveState: "inactive", SubState: "dead", Freshness: "not-running", CanStart: true, CanStop: true, CanReload: true}
	s.Fragment = fragment(q.Name)
	if s.UnitFilePresent = s.Fragment != ""; q.UnitFile != "" {
		_, err := os.Stat(q.UnitFile)
		s.UnitFilePresent = err == nil
	}
	s.Inputs = q.Declared("/etc/systemd/system/" + q.Name + ".d/*")
	if s.Fragment == "" {
		return s, nil
	}
	state, err := onFiles(ctx, "is-enabled", q.Name)
	if err != nil {
		return s, fault.New(fault.Unavailable, "the image needs a working systemctl from the package systemd: %v", err)
	}
	s.LoadState, s.UnitFileState = "loaded", state
	switch state {
	case "masked":
		s.LoadState = state
	case "alias":
		target, _ := filepath.EvalSymlinks(s.Fragment)
		if s.AliasOf = filepath.Base(target); u.enabled[q.Name] != "" { // presets do not apply to an alias
			return s, fault.New(fault.Invalid, "%s is an alias of %s; in an image, declare enabled for that unit", q.Name, s.AliasOf)
		}
	case "disabled":
		path, want := preset(q.Name)
		if text, _ := os.ReadFile(path); u.enabled[q.Name] == "false" && string(text) != want {
			s.UnitFileState = "enabled"
		}
	}
	return s, nil
}

// fragment returns the file that defines or masks a unit, or "".
func fragment(unit string) string {
	source := unitfile.Disk()
	onDisk := source.Names
	source.Names = func(dir string) ([]string, error) {
		if strings.HasPrefix(dir, "/run/") { // it is no part of the image
			return nil, nil
		}
		return onDisk(dir)
	}
	if file := unitfile.NewFinder(source).Find(unit).File; file != "" {
		return file
	}
	script := "/etc/init.d/" + strings.TrimSuffix(unit, ".service")
	_, err := os.Lstat(script)
	if err != nil {
		return ""
	}
	return script
}

// UnitWriter implements host.UnitWriter with the files on disk.
type UnitWriter struct{}

func change(ctx context.Context, verb, unit string) error {
	_, err := onFiles(ctx, verb, unit)
	return err
}

// Enable creates the unit's links, and removes the preset of an earlier Disable.
func (UnitWriter) Enable(ctx context.Context, unit string) error {
	path, _ := preset(unit)
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fault.Of(err)
	}
	return change(ctx, "enable", unit)
}

// Disable removes the unit's links and writes its preset.
func (UnitWriter) Disable(ctx context.Context, unit string) error {
	path, content := preset(unit)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(content), 0o644)); err != nil {
		return fault.Of(err)
	}
	return change(ctx, "disable", unit)
}

// Mask links the unit to /dev/null.
func (UnitWriter) Mask(ctx context.Context, unit string) error { return change(ctx, "mask", unit) }

// Unmask removes that link.
func (UnitWriter) Unmask(ctx context.Context, unit string) error { return change(ctx, "unmask", unit) }

// Run refuses every job.
func (UnitWriter) Run(_ context.Context, jobs []host.UnitJob) []error {
	return slices.Repeat([]error{fault.New(fault.Unavailable, "an image runs no units")}, len(jobs))
}

// The other methods concern the state of a running manager, which an image does not have.

func (UnitWriter) LinksOutdate(context.Context, []string) (bool, error) { return false, nil }
func (UnitWriter) Reload(context.Context) error                         { return nil }
func (UnitWriter) Failed(context.Context, string) ([]string, error)     { return nil, nil }
func (UnitWriter) ResetFailed(context.Context, string) error            { return nil }
func (UnitWriter) LastLoad(context.Context) int64                       { return 0 }
func (UnitWriter) UnitFileAppeared(string, int64)                       {}
func (UnitWriter) Remember(_ context.Context, q []host.UnitQuery) []error {
	return make([]error, len(q))
}
