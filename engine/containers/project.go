package containers

import (
	"context"
	"encoding/json"
	"strings"

	"gyrum.ai/internal/backend/compose"
	"gyrum.ai/internal/record/fault"
)

// Ask asks a capability of the read side.
type Ask func(ctx context.Context, capability string, request []byte) (reply []byte, err error)

// WhyDown returns a clause about the services that a declared project needs and that do not run, or "". A project that was never brought
// up is only drift.
func WhyDown(ctx context.Context, ask Ask, id string) (string, error) {
	request, err := json.Marshal(struct {
		ID string `json:"id"`
	}{id})
	if err != nil {
		return "", err
	}
	raw, err := ask(ctx, "compose_state", request)
	if err != nil {
		return "", err
	}
	var reply struct {
		compose.Reply
		Error *fault.Error `json:"error"`
	}
	err = json.Unmarshal(raw, &reply)
	switch {
	case err != nil:
		return "", err
	case reply.Error != nil:
		return "", reply.Error
	case reply.IsNew:
		return "", nil
	case reply.Lacks == "daemon":
		return "Docker does not run", nil
	}
	return strings.Trim(reply.Stopped+"; "+reply.Missing, "; "), nil
}
