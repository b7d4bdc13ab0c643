package invite

import (
	"cmp"
	"os"
	"path/filepath"
	"time"

	"gyrum.ai/app/protocol/pipe"
	"gyrum.ai/internal/record/state"
)

// Membership is what a host knows of the hub that it has joined.
type Membership struct {
	Host string   `json:"host"`
	Hub  pipe.Hub `json:"hub"`
	// URLs are where the hub's messages are, and MessagesPin is the key that is expected there.
	URLs        []string `json:"urls"`
	MessagesPin string   `json:"messages_pin,omitempty"`
	// Seed is the host's own key. The hub has only its public half.
	Seed string `json:"seed"`
	// Credentials is what the hub has signed for the key, and Renewal counts how often it was renewed.
	Credentials string    `json:"credentials"`
	Renewal     int64     `json:"renewal"`
	RenewedAt   time.Time `json:"renewed_at"`
	Until       time.Time `json:"until"`
	// OwnCatalog is set if the host keeps the catalog that it had before it joined.
	OwnCatalog bool `json:"own_catalog,omitempty"`
	// Pool is the pool that the host has joined, and JoinedAt when it did so.
	Pool     string    `json:"pool,omitempty"`
	JoinedAt time.Time `json:"joined_at,omitzero"`
}

// ReadMembership returns the membership of a host. It is nil if the host has not joined a hub.
func ReadMembership(stateDir string) (*Membership, error) {
	m := &Membership{}
	joined, err := state.Membership.Read(state.OS, filepath.Join(stateDir, "fleet"), m)
	if err != nil || !joined {
		return nil, err
	}
	return m, nil
}

// Write stores the membership.
func (m *Membership) Write(stateDir string) error {
	if err := os.MkdirAll(filepath.Join(stateDir, "fleet"), 0o700); err != nil {
		return err
	}
	return state.Membership.Write(state.OS, filepath.Join(stateDir, "fleet"), m)
}

// Record returns the name of the host record that describes this machine.
func (m *Membership) Record() string { return cmp.Or(m.Pool, m.Host) }
