package fleetplan

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"gyrum.ai/app/fleet/operator"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/release"
	"gyrum.ai/app/protocol/signature"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/drift"
)

// SignersName is the file in a catalog with the people and programs whose signatures the hosts accept.
const SignersName = "signers"

// signersDiffer reports whether publishing the catalog in dir would replace the signers on the hosts.
func signersDiffer(ctx context.Context, c *operator.Client, dir string) (bool, error) {
	file := filepath.Join(dir, SignersName)
	next, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) { // CI may add the file only to publish
		return false, nil
	}
	if err != nil {
		return false, err
	}
	next = catalog.UTF8(next)
	status, err := c.PolicyStatus(ctx)
	if err != nil || status.Current.Signers == "" || status.Current.Signers == string(next) {
		return false, err
	}
	if _, err := signature.ParseSigners(next); err != nil {
		return false, fmt.Errorf("%s: %w", file, err)
	}
	return true, nil
}

// addPolicyEffects adds the changes that a host's catalog digest does not reflect: new signers, and existing drift in enforced roles.
func (r *replayed) addPolicyEffects(v *view.Fleet) {
	unplayed := map[string]bool{}
	for _, h := range v.Hosts {
		next := r.plans[h.Name]
		if next == nil {
			continue
		}
		unplayed[h.Name] = next.Digest == h.Digest
		if r.newSigners {
			r.add(h.Name, view.Change{Resource: drift.ResourceRef{Type: "file", ID: "file:/etc/gyrum/signers"}, Verb: drift.Write,
				Severity: drift.SeverityDrift, Reason: drift.Reason{Code: "content-differs", Text: "the catalog's signers have changed"}})
		}
	}
	for _, c := range v.Changes {
		hosts := c.Hosts
		c.Hosts, c.Diff, c.ChangedLines, c.Unshown = nil, "", 0, message.Unshown{}
		for _, host := range hosts {
			if unplayed[host] && r.enforces(host, &c) {
				r.add(host, c)
			}
		}
	}
}

// addSettings adds the hosts for which catalog.yaml changes. Rules that have merely expired since a host's release are no change.
func (r *replayed) addSettings(v *view.Fleet) error {
	ids := map[string]string{} // most hosts have the same settings
	for _, h := range v.Hosts {
		next := r.plans[h.Name]
		if next == nil || h.ReleasedAt.IsZero() {
			continue
		}
		settings := string(next.Settings(h.ReleasedAt))
		id, known := ids[settings]
		if !known {
			var err error
			if id, err = release.SettingsID(next, h.ReleasedAt); err != nil {
				return err
			}
			ids[settings] = id
		}
		if id != h.Settings {
			r.add(h.Name, view.Change{Resource: drift.ResourceRef{Type: "settings", ID: "settings:catalog.yaml"}, Verb: drift.Write,
				Severity: drift.SeverityDrift, Reason: drift.Reason{Code: "content-differs", Text: "approvals, freeze, enforce or ignore have changed"}})
		}
	}
	return nil
}

// enforces reports whether the host would apply the change without an approval under the next catalog.
func (r *replayed) enforces(host string, c *view.Change) bool {
	if len(r.enforced[host]) == 0 || c.Digest == "" || c.Severity == drift.SeverityWarn {
		return false
	}
	resources := r.plans[host].Resources
	for i := range resources {
		if resources[i].ID == c.Resource.ID {
			return slices.ContainsFunc(resources[i].Roles(), func(role string) bool { return slices.Contains(r.enforced[host], role) })
		}
	}
	return false
}
