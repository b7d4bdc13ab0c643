package host

import (
	"context"
	"strings"

	"gyrum.ai/internal/drift"
)

func declaresVersion(res *drift.Resource) bool {
	return res.Text("version") != "" && res.Text("version") != present
}

// upgradedUnattended reports whether a package is about to get a declared version that nothing keeps unattended-upgrades from replacing.
func (r *Reader) upgradedUnattended(ctx context.Context, res *drift.Resource, s PackageState) (bool, error) {
	if !declaresVersion(res) || s.Version == res.Text("version") || res.IsOnHold() || res.Text("state") == absent {
		return false, nil
	}
	upgrader, err := r.cfg.Packages.Package(ctx, "unattended-upgrades")
	return upgrader.Installed, err
}

// snapWarning returns why the declared state of a package is not that of the snap that it stands for, or "".
func (r *Reader) snapWarning(res *drift.Resource, s PackageState) string {
	base, _, _ := strings.Cut(res.Text("name"), ":")
	snap := strings.TrimSuffix(base, "-browser") // chromium-browser installs chromium
	hasSnap := func() bool {
		current, _ := r.own.StatUnchecked("/snap/" + snap + "/current")
		return current.Exists
	}
	switch stub := s.Installed && s.SnapStub; {
	case res.Text("state") == absent:
		if hasSnap() {
			return "the snap " + snap + " is installed, and gyrum does not manage snaps; run snap remove " + snap
		}
	case stub && !hasSnap():
		return "the package only installs a snap, and the snap " + snap + " is missing; run snap install " + snap
	case stub && (declaresVersion(res) || res.IsOnHold()):
		return "the package only installs the snap " + snap + ", to which version and hold do not apply; see snap refresh --hold"
	}
	return ""
}
