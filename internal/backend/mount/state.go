package mount

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/livestate"
	"gyrum.ai/internal/util/canonical"
)

// Host is what a query needs of engine/host.
type Host interface {
	livestate.Host
	// MountTable returns the mountinfo of PID 1. That of a sandboxed check shows every mount read-only.
	MountTable() (string, error)
	Undoing() bool
	// RealPath returns a path without symlinks among its parents.
	RealPath(path string) string
	// UserID and GroupID return the number of an account, and whether it exists.
	UserID(name string) (uint32, bool, error)
	GroupID(name string) (uint32, bool, error)
}

// early lists what systemd mounts before it reads fstab, and system the directories that the running system cannot do without.
var (
	early  = []string{"/proc", "/sys", "/dev", "/dev/shm", "/dev/pts", "/run", "/run/lock"}
	system = append([]string{"/", "/etc", "/usr", "/var", "/var/lib"}, early...)
)

// point is a declared mount point, and what the host has there.
type point struct {
	r    Host
	path string
	// boot is the declared entry, and now what is to be mounted. saved is the entry in fstab. Each can be nil.
	boot, now, saved *Entry
	// optional is set if now need not be mounted.
	optional, force bool
	// mayDiscard is set if an unmount may lose files. Unlike force, an undo does not imply it.
	mayDiscard bool
	// nextBoot is set if only the entry is to change. hidesAtBoot is set if the next boot then mounts on a bare directory.
	nextBoot, hidesAtBoot bool
	// holdsDeclared is set if the declared file system was mounted at the path when it was observed.
	holdsDeclared bool
	// rehearsed is set if a rehearsal must not mount the file system.
	rehearsed bool
	// entries are all those of fstab.
	entries []Entry
	// device is the declared one, which restricts what is unmounted.
	device Entry
	table  table
	// live is the mounted file system. armed is set if there is only the trigger of an automount.
	live   *mounted
	armed  bool
	memory memory
	Reply
}

// declaredOptions returns the options of a resource, separated by commas.
func declaredOptions(res *drift.Resource) string {
	list := []string{res.Text("options")}
	_ = json.Unmarshal(canonical.Members(res.Declared).Get("options"), &list) // unless it is a string
	return cmp.Or(strings.Join(list, ","), "defaults")
}

func declaredPoint(r Host, res *drift.Resource) (*point, error) {
	var d struct {
		Path, Device, Fstype, Running, State string
		Pass                                 *int
		Mounted                              *bool
		Force                                bool
		NextBoot                             bool `json:"next_boot"`
	}
	if err := livestate.Decode(res, &d); err != nil {
		return nil, err
	}
	e := Entry{Device: d.Device, Path: path.Clean(d.Path), Type: d.Fstype, Options: declaredOptions(res)}
	present := d.State != "absent"
	if !path.IsAbs(e.Path) || (present || d.Mounted != nil && *d.Mounted) && (e.Device == "" || e.Type == "") {
		return nil, fault.New(fault.Invalid, "%s needs an absolute path, a device and an fstype", res.ID)
	}
	p := &point{r: r, path: e.Path, force: d.Force || r.Undoing(), mayDiscard: d.Force, device: e, nextBoot: d.NextBoot}
	text, err := r.ReadSettings(Fstab)
	p.entries = Entries(string(text))
	for _, saved := range p.entries {
		if saved.Path != p.path {
			continue
		}
		if p.saved != nil {
			p.refuse("%s has several entries for the path, in lines %d and %d; keep one", Fstab, p.saved.line+1, saved.line+1)
		}
		p.saved, e.Dump, e.Pass = &saved, saved.Dump, saved.Pass
	}
	if d.Pass != nil {
		e.Pass = *d.Pass
	}
	if present {
		p.boot = &e
	}
	if d.Mounted == nil && present || d.Mounted != nil && *d.Mounted {
		now := e
		now.Options = cmp.Or(d.Running, e.Options)
		o := parseOptions(e.Options)
		p.now, p.optional = &now, d.Mounted == nil && o.has("noauto") && !o.has("x-systemd.automount")
	}
	return p, err
}

// refuse records the first obstacle.
func (p *point) refuse(format string, args ...any) {
	p.Obstacle = cmp.Or(p.Obstacle, fmt.Sprintf(format, args...))
}

// warn records the first warning.
func (p *point) warn(text string) { p.Warning = cmp.Or(p.Warning, text) }

// defeat records why the declaration is certainly without effect, in place of any other warning.
func (p *point) defeat(code, text string) { p.WarningCode, p.Warning = code, text }

// isEssential reports whether the running system cannot do without the files at the path.
func (p *point) isEssential() bool { return slices.Contains(system, p.path) }

func (p *point) readKernel() error {
	text, err := p.r.MountTable()
	if err == nil {
		p.table, err = parseTable(text)
	}
	if err != nil {
		return err
	}
	p.live = p.table.at(p.path)
	if p.armed = p.live != nil && p.live.fstype == "autofs"; p.armed {
		p.live = nil
	}
	info, err := p.r.ReadSettings("/proc/meminfo")
	p.memory.page = float64(os.Getpagesize())
	_, _ = fmt.Sscanf(string(info), "MemTotal: %f", &p.memory.total) // without it, no percentage matches
	p.memory.total *= 1024
	return err
}

// State compares a resource's mount point with its declaration.
func State(_ context.Context, r Host, res *drift.Resource) (Reply, error) {
	p, err := observe(r, res)
	if err != nil {
		return Reply{}, err
	}
	return p.Reply, nil
}

func observe(r Host, res *drift.Resource) (*point, error) {
	p, err := declaredPoint(r, res)
	if err == nil {
		err = p.readKernel()
	}
	if err != nil {
		return nil, err
	}
	p.compareBoot()
	steps := []func() error{p.checkUnit, p.describe, p.compareKernel, p.deferToBoot, p.checkPlace, p.planProof, p.warnOfNextMount, p.spareMachine}
	for _, step := range steps {
		if err := step(); err != nil {
			return nil, err
		}
	}
	if owner := r.Owner(Fstab); p.BootDiffers && owner != nil && owner.Content != nil && !owner.Enables("once") && !r.Undoing() {
		p.refuse("%s declares the whole file; put the entry there, or remove that resource", owner.ID)
	}
	return p, nil
}

// describe fills in the fields that declare the mount point as it is.
func (p *point) describe() error {
	p.Saved, p.Mounted = p.saved != nil, p.live != nil || p.armed
	if e := p.saved; e != nil {
		p.Device, p.Fstype, p.Options, p.Pass = strings.ToValidUTF8(e.Device, "?"), e.Type, strings.ToValidUTF8(redact(e.Options), "?"), e.Pass
	}
	if p.live == nil {
		return nil
	}
	like := p.saved
	if like == nil && p.device.Device != "" {
		if same, err := isMounted(p.r, p.device, p.live); err != nil {
			return err
		} else if same {
			like, p.Device, p.Fstype = &p.device, p.device.Device, p.device.Type
		}
	}
	if like == nil && p.live.root == "/" { // the source of a bind mount is unknown
		p.Device, p.Fstype = strings.ToValidUTF8(p.live.source, "?"), p.live.fstype
	}
	live, data := p.live.options(), p.live.stableData()
	if like != nil && parseOptions(like.Options).binds() {
		live.programs, data = []string{"bind"}, "bind"
	}
	if p.saved != nil {
		if flags, other, _, err := p.lacking(*p.saved); err != nil || len(flags)+len(other) == 0 {
			return err
		}
	}
	p.Running = strings.ToValidUTF8(strings.Join(append(live.everyFlag(options{}), split(data)...), ","), "?")
	return nil
}
