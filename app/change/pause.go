package change

import (
	"cmp"
	"time"

	"gyrum.ai/app/change/local"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/status"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/advice"
)

// pause begins or ends a time without applies.
func (r *run) pause() error {
	system, dir := fsys.System("/"), r.Config.StateDir
	if r.EndPause {
		if err := status.EndPause(system, dir); err != nil {
			return local.Hint(err)
		}
		r.Observer.Note("applies can run again")
		return nil
	}
	p := status.Pause{Until: time.Now().Add(r.PauseFor).UTC().Truncate(time.Second), Reason: r.Reason, By: cmp.Or(r.Confirmer.SudoUser, r.Confirmer.User)}
	if why, _ := r.state.PausedBeyond(p.Until); why != "" { // somebody relies on it; a damaged record is replaced
		return Refusal(why)
	}
	if err := journal.Prepare(system, dir); err != nil {
		return local.Hint(err)
	}
	if err := status.BeginPause(system, dir, p); err != nil {
		return local.Hint(err)
	}
	r.Observer.Note("no apply begins on this host until %s; %s ends this earlier", p.Until.Local().Format(time.DateTime+" MST"), advice.Command("pause", "--end"))
	if r.state.Applying() != nil {
		r.Observer.Note("an apply began before the pause and still runs; %s says so until it has ended", advice.Command("status"))
	}
	return nil
}
