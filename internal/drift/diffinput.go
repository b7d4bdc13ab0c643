package drift

import "encoding/json"

// DiffInput is what a plugin's diff gets for one resource.
type DiffInput struct {
	Resource    Resource
	Observation Observation
	// Changing lists the inputs of the resource that the rest of the plan will change; empty in the first round.
	Changing Changing
}

// ApplyInput is one action that an apply executes, with the observation that it was decided on.
type ApplyInput struct {
	Resource    Resource
	Observation Observation
	Action      Action
}

// ApplyOutput is what came of one action.
type ApplyOutput struct {
	// Output is what the action left for the report, such as the record of a command. It is nil if there is nothing.
	Output json.RawMessage
	// Note is something to know about an action that succeeded.
	Note string
	// Err is the reason why the action failed. The host may have changed all the same.
	Err error
}
