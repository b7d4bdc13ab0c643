package host

import "context"

// UpgradePackages runs a transaction that changes the targets of the effects. Like every change of packages, it is recorded in the
// journal and as a change of the inputs of units and commands.
func (w *Writer) UpgradePackages(ctx context.Context, effects []Effect, transaction func() error) error {
	if len(effects) == 0 {
		return nil
	}
	changes := make([]*change, len(effects))
	for i, e := range effects {
		changes[i] = &change{Effect: e, pkg: &PackageChange{Name: e.Target}}
	}
	w.r.CloseFolders()
	defer w.r.CloseFolders()
	w.changingInputs(ctx, changes, func() {
		defer w.r.Forget()
		err := w.r.concealed(w.watchUnitFiles(ctx, effects[0], transaction))
		for _, c := range changes {
			c.err = err
		}
	})
	return changes[0].err
}
