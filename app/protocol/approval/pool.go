package approval

import (
	"encoding/json"
	"fmt"

	"gyrum.ai/app/protocol/signature"
	"gyrum.ai/internal/util/canonical"
)

// PoolState is a pool's catalog with the approval that lets new members apply it.
type PoolState struct {
	ID     string   `json:"id"`
	Signed []Signed `json:"signed,omitempty"`
	// Files has the SHA-256 of each file, as in a release.
	Files map[string]string `json:"files"`
}

// StateDigest returns the value for Text.Pools. It never equals the digest of an ordinary change.
func StateDigest(pool string, files map[string]string) string {
	raw, _ := json.Marshal(files) // sorted by name
	return canonical.Digest(append([]byte("pool "+pool+" "), raw...))
}

// Verify returns the approval if enough of the current signers have signed exactly these files for the pool. NotAfter does not apply:
// the state stays in force until another one is approved.
func (s *PoolState) Verify(pool string, signers signature.Signers, people int) (*Valid, error) {
	v, err := Verify(s.Signed, signers, people)
	if err != nil {
		return nil, err
	}
	if v.ID != s.ID || v.Pools[pool] != StateDigest(pool, s.Files) {
		return nil, fmt.Errorf("approval %s does not cover these files", v.ID)
	}
	return v, nil
}

// noChange is a change digest that no plan has.
const noChange = "none"

// ScheduleNoHost makes the text one that no host applies. It only decides what future members of pools get.
func (t *Text) ScheduleNoHost() {
	t.Changes, t.Targets, t.Waves = []string{noChange}, map[string][]string{noChange: {}}, nil
}

// ForNoHost reports whether the text is as ScheduleNoHost leaves it.
func (t *Text) ForNoHost() bool {
	hosts, has := t.Targets[noChange]
	return has && len(hosts) == 0 && len(t.Targets) == 1 && len(t.Changes) == 1 && t.Changes[0] == noChange
}
