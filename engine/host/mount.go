package host

import (
	"context"
	"fmt"
	"path"
	"slices"

	"gyrum.ai/internal/backend/mount"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/fault"
)

var mountCapabilities = []Capability{
	{
		Name: "mount_state", Side: Read, Live: true, Keys: []string{"id"}, Handler: ask(liveQuery(mount.State)),
		DependsOn: []string{"path", "device", "fstype", "options", "pass", "mounted", "running", "force", "state", "next_boot"},
		Doc:       "compares the resource's mount point with the kernel's mount table and /etc/fstab",
	},
	{
		Name: "mount_remove", Side: Write, Keys: []string{"id"}, Requires: declaredAbsent, Handler: do(liveEffect(mount.Change)),
		Doc: "unmounts the resource's file system, and removes its entry from /etc/fstab",
	},
	{
		Name: "mount_write", Side: Write, Keys: []string{"id"}, Requires: declaredPresent, Handler: do(liveEffect(mount.Change)),
		Doc: "mounts or remounts the resource's file system, and writes its entry in /etc/fstab",
	},
}

func (r liveReader) Undoing() bool { return r.cfg.Undoing }

func (r liveReader) MountTable() (string, error) {
	if r.cfg.Mounts == nil {
		return "", fault.New(fault.Unavailable, "this host has no mount table")
	}
	return r.cfg.Mounts.Mountinfo()
}

func (w liveWriter) RunMount(ctx context.Context, argv ...string) error {
	w.r.CloseFolders() // an open directory would keep its file system busy, or stay beneath the new one
	defer w.r.CloseFolders()
	return w.cfg.Kernel.Run(ctx, "", argv...)
}

func (w liveWriter) RereadFstab(ctx context.Context, res *drift.Resource) error {
	return w.reload(ctx, &unitChange{Path: mount.Fstab, Resource: res.ID})
}

func (r liveReader) UserID(name string) (uint32, bool, error)  { return r.cfg.Accounts.User(name) }
func (r liveReader) GroupID(name string) (uint32, bool, error) { return r.cfg.Accounts.Group(name) }

func (w liveWriter) LogInputs(names ...string) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.consumers().any {
		return nil
	}
	now := w.now()
	err := w.editInputLog(func(log map[string]InputChange) {
		for _, name := range names {
			log[name] = InputChange{At: now}
		}
	})
	if err != nil {
		return fmt.Errorf("recording the restarts that the change makes due: %w", err)
	}
	return nil
}

// mountInputs returns an input for each declared mount in which a service works: its unit files name a path there, or an apply has seen
// one of its processes there.
func (r *Reader) mountInputs(unit string, log *inputLog) ([]UnitInput, error) {
	if len(r.mounts) == 0 || path.Ext(unit) != ".service" {
		return nil, nil
	}
	named, err := mount.NamedBy(liveReader{r}, unit, r.mounts)
	if err != nil && fault.Of(err).Code != fault.PermissionDenied { // a user who cannot read a unit file cannot read the log either
		return nil, err
	}
	var inputs []UnitInput
	for _, res := range r.mounts {
		_, seen := log.Changes[mount.ContentsFor(res, unit)]
		if seen || slices.Contains(named, res) {
			inputs = append(inputs, UnitInput{ID: mount.Contents(res), Change: log.Changes[mount.Contents(res)]})
		}
	}
	return inputs, nil
}

// MountTable reads the mountinfo of PID 1.
type MountTable interface{ Mountinfo() (string, error) }
