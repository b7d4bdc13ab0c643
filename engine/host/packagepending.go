package host

import (
	"bytes"
	"context"
	"strings"

	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/advice"
)

// undecided returns an error if apt may answer otherwise once the earlier resources are applied,
// since it simulates with the host as it is now. pendingDebs are the packages whose declared file
// is not installed yet.
func (r aptHost) undecided(ctx context.Context, c PackageChange, s PackageSimulation, pendingDebs []string) error {
	if c.Absent {
		return nil
	}

	var refusal string
	if s.Reason != nil {
		refusal = s.Reason.Code
	}
	changesOthers := len(s.Installs)+len(s.Upgrades)+len(s.Downgrades)+len(s.Removes) > 1

	var file string
	switch {
	case refusal == "broken" && len(pendingDebs) > 0:
		return fault.New(fault.Unavailable, "it may need the declared file of %s, which is not installed yet: %w",
			advice.Some(pendingDebs, 5), s.Reason)
	case refusal == "broken":
		file = r.changingBefore(ctx, c.Name, "/etc/apt/")
	case refusal == fault.WouldRemove, changesOthers:
		file = r.changingBefore(ctx, c.Name, "/etc/apt/preferences")
	}

	switch {
	case file == "":
		return nil
	case s.Reason != nil:
		return fault.New(fault.Unavailable, "%s changes first, and until then apt refuses: %w", file, s.Reason)
	}
	return fault.New(fault.Unavailable, "%s changes first, and may decide which other packages come with it", file)
}

// changingBefore returns a path with a prefix whose content a resource before a package will
// change, or "".
func (r aptHost) changingBefore(ctx context.Context, name, prefix string) string {
	for _, res := range r.ordered {
		p := pathOf(res)
		if res.ID == typePackage+":"+name {
			break
		}
		if !strings.HasPrefix(p, prefix) || r.keepsContent(res) {
			continue
		}

		planned, err := r.planned(ctx, res, nil)
		if err != nil || planned.Kind == fsys.KindDirectory {
			continue // the resource reports an error itself
		}

		now, err := r.readSettings(p)
		if planned.Kind == fsys.KindSymlink {
			s, _ := r.tree.Stat(p) // without a result, there is no link
			now, planned.Content = []byte(s.Target), []byte(planned.Target)
		}
		if err == nil && !bytes.Equal(now, planned.Content) {
			return p
		}
	}
	return ""
}
