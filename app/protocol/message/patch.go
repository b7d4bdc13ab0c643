package message

// PlanPatch, followed by a view.PatchQuery in JSON, is the body of a request on a host's check subject. The host answers with a
// view.PatchPlan.
const PlanPatch = FromHub + ": plan to patch "
