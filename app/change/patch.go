package change

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/engine"
	"gyrum.ai/engine/patch"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/tool"
)

// planPatch switches the engine to the plan of a patch.
func (r *run) planPatch(ctx context.Context, e *engine.Engine) error {
	if os.Geteuid() != 0 {
		return errors.New("patch needs root; run the same command with sudo")
	}
	if err := r.state.Applying(); err != nil {
		return exit.With(drift.ExitLocked, err)
	}
	if err := r.refuse(); err != nil && !r.DryRun {
		r.Patch.NoRefresh = true
		if !r.AlwaysPlan || r.Patch.Images || e.PlanPatch(ctx, r.Patch) != nil {
			return err
		}
		return r.notBegun(ctx, e, err)
	}
	if r.Patch.Images {
		return r.planImages(ctx, e)
	}
	r.Observer.Working("looking for updates")
	r.Patch.Waiting = func(holder string) { r.Observer.Note("waiting up to %s for %s, which uses apt", r.PackageWait, holder) }
	if err := e.PlanPatch(ctx, r.Patch); err != nil {
		return fmt.Errorf("nothing was changed: %w", err)
	}
	return nil
}

// ExactVersions returns the options that install planned versions. They keep the package lists, because a mirror drops a version from
// its index before it deletes the file.
func ExactVersions(versions []string, reboot bool) patch.Options {
	return patch.Options{NoRefresh: true, Fixed: true, Versions: versions, Reboot: reboot}
}

// NoVersions is the value of --versions for an empty list.
const NoVersions = "none"

// VersionsFlag returns the flag of gyrum patch for exact versions.
func VersionsFlag(versions []string) string {
	return "--versions=" + cmp.Or(strings.Join(versions, ","), NoVersions)
}

// BootState returns the boot ID, and whether systemd is known to be neither starting up nor shutting down.
func BootState(ctx context.Context) (id string, up bool) {
	state, err := tool.Systemctl(ctx, 30*time.Second, "show", "--value", "--property=SystemState")
	return patch.BootID(), err == nil && slices.Contains([]string{"running", "degraded"}, state)
}

// PatchPlan summarizes the plan of a patch.
func PatchPlan(report *drift.Report) *view.PatchPlan {
	summary := report.Patch
	plan := &view.PatchPlan{HeldBack: summary.HeldBack, Notes: summary.Notes, Drifted: summary.Drifted, RebootDue: summary.RebootDue, Error: report.NoPlanHash}
	from := map[string]string{}
	for _, it := range report.Items {
		switch _, name, _ := strings.Cut(it.Resource.ID, ":"); {
		case it.Severity == drift.SeverityError || it.Blocked != "":
			plan.Error = it.Resource.ID + ": " + cmp.Or(it.Blocked, it.Reason.Text)
		case it.Resource.ID == drift.RebootID:
			plan.Reboot = true
		case it.Role != drift.PatchRole && it.Severity == drift.SeverityDrift:
			plan.Resources = append(plan.Resources, it.Resource.ID)
		case len(it.Changes) > 0:
			from[name] = it.Changes[0].From
		}
	}
	for _, version := range summary.Versions {
		name, to, _ := strings.Cut(version, "=")
		plan.Packages = append(plan.Packages, drift.Update{Name: name, From: from[name], To: to})
	}
	return plan
}
