package adopt

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"

	"gyrum.ai/app/discover"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine"
	"gyrum.ai/internal/drift"
)

// Differing is a resource that the catalog declared before adopt ran, and that is not in sync.
type Differing struct {
	Resource string `json:"resource"`
	Reason   string `json:"reason"`
	// Origin is that of the item in a check.
	Origin string `json:"origin,omitempty"`
}

// record notes on the host which resources were adopted. before are those that the catalog declared already. If compare is set, the
// result lists those of them that are not in sync.
func (t *Target) record(ctx context.Context, result *Result, before []drift.Resource, compare bool) error {
	compare = compare && len(before) > 0
	if len(result.Written) == 0 && !compare {
		return nil
	}
	e, err := t.OpenHost()
	if err != nil {
		return err
	}
	defer e.Close()
	wasDeclared := map[string]bool{}
	for _, r := range before {
		wasDeclared[r.ID] = true
	}
	if compare {
		if result.Differing, err = differing(ctx, e, wasDeclared); err != nil {
			return err
		}
	}
	var adopted []string
	for _, r := range e.Target().Resources {
		if !wasDeclared[r.ID] {
			adopted = append(adopted, r.ID)
		}
	}
	if err := e.RecordAdopted(ctx, adopted); err != nil {
		result.Notes = append(result.Notes, "plans cannot recognize manual edits until the first apply: "+err.Error())
	}
	return nil
}

// differing checks the host, and returns the differences of some resources. It omits those that follow from others.
func differing(ctx context.Context, e *engine.Engine, ids map[string]bool) ([]Differing, error) {
	report, err := exit.UntilStopped(ctx, func() (*drift.Report, error) { return e.Check(ctx, engine.CheckOptions{}) })
	if err != nil {
		return nil, err
	}
	var found []Differing
	for _, it := range report.Items {
		isOwnDifference := it.Severity != drift.SeverityWarn && len(it.BecauseOf) == 0 && discover.Pending(it) == ""
		if ids[it.Resource.ID] && isOwnDifference {
			found = append(found, Differing{Resource: it.Resource.ID, Reason: it.Reason.Text, Origin: it.Origin})
		}
	}
	return found, nil
}

// PrintDiffering lists the declared resources that differ. command is how the user adopts more, such as "gyrum ssh adopt web-1".
func PrintDiffering(w io.Writer, found []Differing, command string) {
	if len(found) == 0 {
		return
	}
	fmt.Fprintln(w, "declared already, but different on this machine, so the next apply changes them:")
	for _, d := range found {
		fmt.Fprintln(w, "  "+text.Clean(d.Resource+": "+cmp.Or(drift.DescribeOrigin(d.Origin), d.Reason)))
	}
	if slices.ContainsFunc(found, func(d Differing) bool { return d.Origin == drift.OriginHost }) {
		fmt.Fprintf(w, "  %s --drift takes manual edits into the catalog\n", command)
	}
}
