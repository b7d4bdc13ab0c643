package adopt

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"gyrum.ai/app/discover"
	"gyrum.ai/app/rehearse/hostscan"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/backups"
)

// WithoutBackup returns the data on this machine that no backup covers, as Adopt lists it, and the failed queries that may hide more. It
// writes nothing. accepted are the accepted differences of the host, and own are gyrum's directories.
func (t *Target) WithoutBackup(ctx context.Context, accepted map[string]string, own ...string) ([]discover.Omission, error) {
	root, err := t.OpenCatalog()
	if err != nil {
		return nil, err
	}
	defer root.Close()
	known, covered, err := t.declared(ctx, root)
	if err != nil {
		return nil, err
	}
	known.IsFinal = true
	machine, err := t.readMachine(ctx, root)
	if err != nil {
		return nil, err
	}
	omitted, err := untilCancelled(ctx, func() ([]discover.Omission, error) {
		return Omitted(ctx, machine.Survey(known), machine.Facts(), covered, own...)
	})

	omitted = slices.DeleteFunc(omitted, func(o discover.Omission) bool { return !lacksBackup(o, covered, accepted) })
	for i, o := range omitted {
		if o.Directory != "" {
			omitted[i].Detail = strings.Trim(o.Detail+"; "+covered.Gap(o.Directory), "; ")
		}
	}
	return omitted, err
}

func lacksBackup(o discover.Omission, covered *backups.Coverage, accepted drift.Accepted) bool {
	if o.Reason != discover.Data {
		// Containers are of the kind Unit.
		mayHideData := func(kind hostscan.Kind) bool { return o.What == unread(hostscan.Unknown{Kind: kind}).What }
		return slices.ContainsFunc([]hostscan.Kind{hostscan.Data, hostscan.Database, hostscan.Unit}, mayHideData)
	}
	isDumped := o.Directory != "" && covered.Covers(o.Directory)
	return !isDumped && !accepted.AcceptsLoss(cmp.Or(o.Directory, o.What))
}
