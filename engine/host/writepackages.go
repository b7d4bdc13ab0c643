package host

import (
	"context"

	"gyrum.ai/engine/host/fault"
)

type installRequest struct {
	Name      string `json:"name"`
	Version   string `json:"version,omitempty"`
	Downgrade bool   `json:"downgrade"`
}

// changedReply lists what changed, also when something failed.
type changedReply struct {
	Changed []string     `json:"changed"`
	Error   *fault.Error `json:"error,omitempty"`
}

func (w *Writer) packageInstall(ctx context.Context, q installRequest) (changedReply, error) {
	if q.Downgrade && q.Version == "" {
		return changedReply{}, misusef("a downgrade of %s names no version", q.Name)
	}
	return w.changePackage(ctx, "package_install", PackageChange{Name: q.Name, Version: q.Version, Downgrade: q.Downgrade})
}

func (w *Writer) packageRemove(ctx context.Context, q nameRequest) (changedReply, error) {
	return w.changePackage(ctx, "package_remove", PackageChange{Name: q.Name, Absent: true})
}

// changePackage passes a change of a package on to the group, with what the resource declares besides.
func (w *Writer) changePackage(ctx context.Context, effect string, p PackageChange) (changedReply, error) {
	id := typePackage + ":" + p.Name
	if res := w.r.resources[id]; res != nil {
		var d struct {
			Hold  *bool
			Purge bool
		}
		if err := declaredOf(res, &d); err != nil {
			return changedReply{}, err
		}
		p.Purge = p.Absent && d.Purge
		if d.Hold != nil {
			p.Hold = Release
			if *d.Hold {
				p.Hold = OnHold
			}
		}
	}
	groupOf(ctx).add(&change{Effect: Effect{Resource: id, Name: effect, Target: p.Name}, pkg: &p})
	return changedReply{Changed: []string{}}, nil
}

// changePackages makes several changes of packages, if possible in one transaction.
func (w *Writer) changePackages(ctx context.Context, changes []*change) {
	w.changingInputs(ctx, changes, func() {
		defer w.r.Forget() // packages and commands can change accounts, units and other packages
		changes := w.withUsableSources(ctx, changes)
		if len(changes) == 0 {
			return
		}
		wanted := make([]PackageChange, len(changes))
		for i, c := range changes {
			wanted[i] = *c.pkg
		}
		var results []PackageResult
		err := w.watchUnitFiles(ctx, changes[0].Effect, func() error {
			results = w.cfg.Packages.Change(ctx, wanted, w.declaredAbsentPackages()...)
			return results[0].Err
		})
		results[0].Err = err
		for i, r := range results {
			reply := changedReply{Changed: append([]string{}, r.Changed...)}
			if changes[i].err = r.Err; r.Err != nil {
				reply.Error = fault.Of(w.r.concealed(r.Err)) // it may quote what a package's script printed
			}
			changes[i].output = reply
		}
	})
}

// declaredAbsentPackages lists the packages that are declared absent on this host. Another package's change may
// remove them too, whatever the order of the resources is.
func (w *Writer) declaredAbsentPackages() []string {
	var names []string
	for _, c := range w.r.declaredPackages() {
		if c.Absent {
			names = append(names, c.Name)
		}
	}
	return names
}
