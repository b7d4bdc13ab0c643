package sysctl

import (
	"cmp"
	"context"
	"maps"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/internal/backend/ufw"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/fetch"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/livestate"
	"gyrum.ai/internal/util/canonical"
)

// Writer is what an effect needs.
type Writer interface {
	livestate.Writer
	SetParameter(path, value string) error
}

// Reply is the state of a kernel parameter.
type Reply struct {
	// Missing is the path below /proc/sys if the kernel does not have the parameter.
	Missing string `json:"missing,omitempty"`
	// Running is the value in the kernel.
	Running string `json:"running"`
	// RunningDiffers is set if that is not the declared value in any spelling.
	RunningDiffers bool `json:"running_differs"`
	// Boot is the value that wins at boot.
	Boot string `json:"boot"`
	// BootFile is the file that sets it, or empty if none does.
	BootFile string `json:"boot_file"`
	// BootDiffers is set if a boot or sysctl --system may leave a value other than the declared one.
	BootDiffers bool `json:"boot_differs"`
	// Saved is set if gyrum's file for the parameter exists.
	Saved bool `json:"saved"`
	// Edits lists the other files in which an apply disables or restores a line.
	Edits []string `json:"edits"`
	// Obstacle says why an apply cannot set the value at boot.
	Obstacle string `json:"obstacle,omitempty"`
	// Former is the file in which an earlier version of gyrum saved the parameter, if it exists. An apply removes it.
	Former string `json:"former,omitempty"`
	// Warning says why the value may be another one after a boot although the files are right.
	Warning string `json:"warning,omitempty"`
	// Shadowed describes the network interfaces whose own value takes precedence over the running one.
	Shadowed string `json:"shadowed,omitempty"`
	// WarningCode is the reason code of Shadowed, unless that is the usual one of the type.
	WarningCode string `json:"warning_code,omitempty"`
}

// parameter is a declared kernel parameter.
type parameter struct {
	name, key, value, running string
	// proc is its path below /proc/sys, and file that of gyrum's setting.
	proc, file string
	// live is set if the running value is managed.
	present, live bool
}

func parameterOf(r livestate.Host, res *drift.Resource) (parameter, error) {
	fields := canonical.Members(res.Declared)
	scalar := func(name string) string {
		if raw := fields.Get(name); len(raw) > 0 && raw[0] != '"' {
			return string(raw)
		}
		return strings.TrimSpace(fields.Text(name))
	}
	p := parameter{name: res.Text("name"), value: scalar("value"), present: res.Text("state") != "absent"}
	p.key, p.running, p.live = Key(p.name), p.value, p.present
	if fields.Get("running") != nil {
		p.running, p.live = scalar("running"), true
	}
	if p.key == "" || strings.ContainsAny(p.name, "\n\r=*?[ ") || strings.ContainsAny(p.value+p.running, "\n\r") {
		return p, fault.New(fault.Invalid, "%s does not declare a kernel parameter", res.ID)
	}
	p.proc, p.file = "/proc/sys/"+p.key, Path(p.name)
	if rehearsal, _, _ := r.Tree().Exists(path.Dir(fetch.RehearsalNetwork)); rehearsal {
		// A rehearsal shares the machine's kernel. Only the writable parameters of its network namespace are its own.
		s, _ := r.Tree().StatUnchecked(p.proc)
		p.live = p.live && strings.HasPrefix(p.key, "net/") && !strings.HasPrefix(p.key, "net/netfilter/") && s.Mode&0o200 != 0
	}
	return p, nil
}

// edit returns another file's text without the lines that override the parameter, or with them again if it is declared absent.
func (p parameter) edit(text string) string {
	if p.present {
		return Disable(text, p.key, p.value)
	}
	return Restore(text, p.key)
}

// Settings reads configuration files. One that does not exist is empty.
type Settings interface {
	Glob(pattern string) ([]string, error)
	ReadSettings(path string) ([]byte, error)
}

// readFiles returns the files that systemd-sysctl reads, in order, and those that sysctl --system and ufw load after them.
func readFiles(r Settings) (boot, late []File, err error) {
	byName := map[string]string{}
	for _, dir := range slices.Backward(Dirs) {
		paths, err := r.Glob(dir + "/*.conf")
		if err != nil {
			return nil, nil, err
		}
		for _, p := range paths {
			byName[path.Base(p)] = p
		}
	}
	read := func(p string) File {
		text, failed := r.ReadSettings(p)
		err = cmp.Or(err, failed)
		return File{Path: p, Text: string(text)}
	}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		boot = append(boot, read(byName[name]))
	}
	late = append(late, read(ConfPath))
	if p := (&ufw.Saved{Defaults: read(ufw.DefaultsPath).Text}).Setting("IPT_SYSCTL"); path.IsAbs(p) {
		late = append(late, read(p))
	}
	return boot, late, err
}

// runningValue returns the value in the kernel. Of the parameters that only root can read, it refuses those that may be keys.
func runningValue(r livestate.Host, p parameter) (value string, exists bool, err error) {
	s, err := r.Tree().StatUnchecked(p.proc)
	if err != nil || !s.Exists {
		return "", false, err
	}
	if s.Kind != fsys.KindFile || s.Mode&0o400 == 0 {
		return "", true, fault.New(fault.Invalid, "%s has no value to read; name a parameter that sysctl -a lists", p.name)
	}
	var text strings.Builder
	if err := r.Tree().CopyUncheckedUpTo(p.proc, &text, math.MaxUint16); err != nil {
		return "", true, err
	}
	value = Compact(text.String())
	if _, err := strconv.Atoi(value); err != nil && s.Mode&0o004 == 0 {
		return "", true, fault.New(fault.Invalid, "%s may hold a key, which reports would show; set it in a file with mode 0600 in /etc/sysctl.d", p.name)
	}
	return value, true, nil
}

// State returns the running value of a resource's parameter, and its value at boot.
func State(_ context.Context, r livestate.Host, res *drift.Resource) (Reply, error) {
	p, err := parameterOf(r, res)
	if err != nil {
		return Reply{}, err
	}
	reply, err := bootValue(r, p)
	if err != nil {
		return reply, err
	}
	running, exists, err := runningValue(r, p)
	switch reply.Running = running; {
	case err != nil:
		return reply, err
	case p.present && exists && isSwitch(p.running) && strings.Trim(running, "-0123456789") == "":
		reply.RunningDiffers, reply.Obstacle = true, p.name+" takes a number; write 1 or 0"
	case !exists:
		reply.Missing, reply.Boot, reply.RunningDiffers = p.proc, "", p.live && p.present // the files may hold a key for it
	case p.live && !Equal(running, p.running):
		last, err := r.Readback(p.proc)
		reply.RunningDiffers = last != livestate.Loaded(p.running, running)
		return reply, err
	case p.live && p.present:
		reply.WarningCode, reply.Shadowed = network{r.Glob, r.ReadSettings, func(key string) bool {
			return slices.ContainsFunc(parameters(r), func(other parameter) bool { return other.key == key })
		}}.shadowed(p.key, running)
	}
	return reply, nil
}

func isSwitch(value string) bool {
	return strings.EqualFold(value, "on") || strings.EqualFold(value, "off")
}

// bootValue returns the part of a parameter's state that is in files.
func bootValue(r livestate.Host, p parameter) (Reply, error) {
	reply := Reply{Edits: []string{}}
	boot, late, err := readFiles(r)
	if err != nil {
		return reply, err
	}
	reply.Boot, reply.BootFile = Winner(boot, p.key)
	reply.BootDiffers = reply.BootFile == "" || strings.HasPrefix(reply.BootFile, "/run/") || !Equal(reply.Boot, p.value)
	for i, f := range append(boot, late...) {
		if p.name == declares.IPForward && f.Path == declares.FormerIPForwardFile {
			reply.Saved, reply.Former, reply.BootDiffers = true, f.Path, reply.BootDiffers || formerFileResets(r, boot)
			continue
		}
		reply.Saved = reply.Saved || f.Path == p.file
		if i < len(boot) && path.Base(f.Path) <= path.Base(p.file) || p.edit(f.Text) == f.Text {
			continue
		}
		reply.Edits, reply.BootDiffers = append(reply.Edits, f.Path), true
		_, real, _ := r.Tree().Follow(f.Path) // it was read just now
		switch owner := cmp.Or(r.Owner(f.Path), r.Owner(real)); {
		case !p.present:
		case owner != nil && !owner.Traits().Shared:
			reply.Obstacle = owner.ID + " overrides the value; declare the parameter in one place"
		case !strings.HasPrefix(real, "/etc/") && !strings.HasPrefix(real, "/run/"):
			reply.Obstacle = f.Path + " overrides the value; hide it with a file of the same name in /etc/sysctl.d"
		}
	}
	if !p.present {
		return reply, nil
	}
	order := bootOrderOf(r, p, boot, late)
	if reply.BootDiffers = reply.BootDiffers || order.resets; reply.BootDiffers {
		reply.Obstacle = cmp.Or(reply.Obstacle, order.obstacle)
	}
	if r.IsMasked("systemd-sysctl.service") {
		reply.BootDiffers, reply.Obstacle = true, "systemd-sysctl.service is masked, so nothing sets the value at boot; unmask it"
	}
	reply.Warning, err = bootWarning(r, p)
	return reply, err
}

// Change sets a resource's parameter, or removes its setting.
func Change(ctx context.Context, w Writer, res *drift.Resource) error {
	p, err := parameterOf(w, res)
	if err != nil {
		return err
	}
	return w.ChangeKernel(ctx, res, "sysctl", p.name, func(ctx context.Context) error {
		state, err := State(ctx, w, res)
		if state.Obstacle != "" {
			return fault.New(fault.Invalid, "%s", state.Obstacle)
		}
		if err == nil && state.RunningDiffers { // first, so that a rejected value is not saved
			err = setRunning(w, p, state.Running)
		}
		if err != nil {
			return err
		}
		if !p.present {
			err = w.WriteTree().Remove(p.file)
		} else if err = w.MakeParent(p.file); err == nil {
			err = saveParameter(w, p)
		}
		if err == nil && state.Former != "" {
			err = w.WriteTree().Remove(state.Former)
		}
		for _, other := range state.Edits {
			if err == nil {
				err = w.Rewrite(other, p.edit)
			}
		}
		return err
	})
}

func saveParameter(w Writer, p parameter) error {
	boot, late, err := readFiles(w)
	if err != nil {
		return err
	}
	return w.WriteTree().Replace(p.file, []byte(bootOrderOf(w, p, boot, late).text), files.Owner{Mode: 0o644})
}

func setRunning(w Writer, p parameter, old string) error {
	rejected := w.SetParameter(p.proc, p.running)
	now, _, err := runningValue(w, p)
	isCutSilently := rejected == nil && isCutShort(now, p.running)
	if isCutSilently {
		rejected = fault.New(fault.Invalid, "it reads only %q", now)
	}

	if rejected != nil {
		if err == nil && now != old { // the kernel keeps the numbers that precede an invalid one
			_ = w.SetParameter(p.proc, old)
		}
		return fault.New(fault.Of(rejected).Code, "the kernel rejects %s = %s: %w", p.name, p.running, rejected)
	}
	if err != nil || Equal(now, p.running) { // keep the record of a rewritten value, to which an undo may return
		return err
	}
	return w.RecordReadback(p.proc, p.running, now)
}
