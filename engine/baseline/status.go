package baseline

import (
	"time"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/canonical"
)

// Status is the part of status.json that replaces the baseline of a host whose last apply was made by release 0.4.0 or an earlier one.
type Status struct {
	// InSync has the digest of each declaration when it was last in sync.
	InSync map[string]string `json:"in_sync"`
	Check  statusRun         `json:"last_check"`
	Apply  statusRun         `json:"last_apply"`
}

type statusRun struct {
	At time.Time `json:"at"`
}

// ReadStatus returns nil if the host has no readable status.
func ReadStatus(system fsys.ReadFS, stateDir string) *Status {
	s := &Status{}
	if _, err := state.Status.Read(files.Own(system), stateDir, s); err != nil || len(s.InSync) == 0 {
		return nil
	}
	return s
}

// Origin returns where the difference of a resource comes from.
func (s *Status) Origin(r *drift.Resource) string {
	undone := s.Apply.At.After(s.Check.At) // only an undo or a cleanup is recorded without a check
	switch digest := s.InSync[r.ID]; {
	case digest == "":
		return drift.OriginNew
	case digest == canonical.Digest(r.Declared) && len(r.Secrets) == 0 && !undone:
		return drift.OriginHost
	}
	return drift.OriginUnknown
}
