package adopt

import (
	"context"

	"gyrum.ai/engine"
	"gyrum.ai/engine/host"
	"gyrum.ai/engine/host/preview"
	"gyrum.ai/engine/host/process"
	"gyrum.ai/engine/plan"
)

// failingValidators runs each validator of the selected resources once, in a copy of the host as it
// is, and returns the objections. The error wraps host.ErrNoPreview if the host allows no copy.
func failingValidators(ctx context.Context, e *engine.Engine, selection plan.Selection) ([]string, error) {
	var copyErr error
	inCopy := func(ctx context.Context, command host.CommandSpec) (host.CommandOutcome, error) {
		var outcomes []host.CommandOutcome
		outcomes, copyErr = preview.Run(ctx, nil, []host.CommandSpec{command})
		if copyErr != nil {
			return host.CommandOutcome{}, copyErr
		}
		return outcomes[0], nil
	}

	var objections []string
	reader, isSelected := e.Judge().Reader, selection.Keeper()
	hasRun := map[string]bool{}
	for _, r := range e.Target().Resources {
		command := string(r.Field("validate"))
		if !isSelected(r) || hasRun[command] {
			continue
		}
		hasRun[command] = true

		refusal := reader.ValidateNow(ctx, &r, process.CommandEnv(nil), inCopy)
		if copyErr != nil {
			return objections, copyErr
		}
		if refusal != nil {
			objections = append(objections, refusal.Error())
		}
	}
	return objections, nil
}
