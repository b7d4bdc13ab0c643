package message

// ProtocolPatch is the lowest Report.Protocol of a host that can patch in a rollout.
const ProtocolPatch = 3

// PlanPatch, followed by a view.PatchQuery in JSON, is the body of a request on a host's check subject. The host answers with a
// view.PatchPlan.
const PlanPatch = FromHub + ": plan to patch "
