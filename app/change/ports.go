package change

import (
	"context"

	"gyrum.ai/engine"
	"gyrum.ai/engine/doctor"
	"gyrum.ai/internal/system/fsys"
)

// rememberPorts records the ports of the catalog's services after an undo or a cleanup, whose own catalog has only a part of them.
// Without a usable catalog, it forgets the ports, since they may be those of the state that is gone.
func (r *run) rememberPorts(ctx context.Context) {
	if r.outcome.Result == nil || len(r.outcome.Result.Executed.Items) == 0 {
		return
	}
	e, err := engine.Open(r.Config)
	if err != nil {
		r.logError(doctor.RememberPorts(ctx, fsys.System("/"), doctor.Machine{StateDir: r.Config.StateDir}))
		return
	}
	defer e.Close()
	r.logError(e.RememberPorts(ctx))
}
