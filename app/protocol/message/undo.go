package message

// PlanUndo, followed by the ID of a rollout, is the body of a request on a host's check subject. The host answers with a view.UndoPlan.
const PlanUndo = FromHub + ": plan to undo "

// The values of Answer.Restore.
const (
	RestoreRunning = "running"
	RestoreDone    = "done"
	RestoreFailed  = "failed"
)
