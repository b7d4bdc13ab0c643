// Package leftover describes what a catalog no longer declares and a host still has. Hosts send it to gyrum ssh as JSON.
package leftover

// Report lists the leftovers of one host.
type Report struct {
	// Dropped names what gyrum applied or adopted, apart from what the plan prunes. AllStay is set if a cleanup would only list it.
	Dropped []string `json:"dropped,omitempty"`
	AllStay bool     `json:"all_stay,omitempty"`
	// HasAdopted is set if cleanup --adopted may be able to remove one of them.
	HasAdopted bool `json:"has_adopted,omitempty"`
	// Access has the most urgent first.
	Access []Access `json:"access,omitempty"`
}

// The commands that end access.
const (
	Apply   = "apply"
	Cleanup = "cleanup"
)

// KeyCopy is a line with a revoked SSH key in a file that sshd reads for an account.
type KeyCopy struct {
	Account, File string
	// Line is empty if the file could not be examined.
	Line string
	// IsShared is set if sshd reads the file for other accounts too.
	IsShared bool
}

// NotRevoked is the code of the warning about an absent key or sudo rule that an apply holds back.
const NotRevoked = "not-revoked"

// Access is a key, an account, a membership or a grant that still works, or a unit that still runs.
type Access struct {
	ID     string `json:"id"`
	IsUnit bool   `json:"unit,omitempty"`
	// EarlierKey is the line of an SSH key whose resource now declares another one.
	EarlierKey string `json:"earlier_key,omitempty"`
	// Line is the SSH key or the sudo rule that a file, a block or a line has left.
	Line string `json:"line,omitempty"`
	// IsInFile is set for such a key or rule, also if Line is empty because it is secret or could not be read.
	IsInFile bool `json:"in_file,omitempty"`
	// Field is what a declared user has from a deleted field, such as "password". Revocation is the
	// field that ends it.
	Field      string `json:"field,omitempty"`
	Revocation string `json:"revocation,omitempty"`
	// HeldBy is the user whose running processes still have a membership that was removed.
	HeldBy string `json:"held_by,omitempty"`
	// Opens is another account that a revoked SSH key opens, and KeyFile the file that has it. If
	// several accounts share that file, Opens is the first one, and IsInFile is set.
	Opens   string `json:"opens,omitempty"`
	KeyFile string `json:"key_file,omitempty"`
	// IsLastLogin is set if the last administrator may need the access in order to log in and become
	// root.
	IsLastLogin bool `json:"last_login,omitempty"`
	// SessionOf is a deleted user who is still logged in. IsOutsideLogind is set if systemd-logind
	// does not know such a session.
	SessionOf       string `json:"session_of,omitempty"`
	IsOutsideLogind bool   `json:"outside_logind,omitempty"`
	// HasReturned is set for a file of sudo rules that an apply had removed.
	HasReturned bool `json:"returned,omitempty"`
	// IsUnverified is set if it could not be observed.
	IsUnverified bool `json:"unverified,omitempty"`
	// EndedBy is Apply or Cleanup. It is empty if only a declaration ends it.
	EndedBy string `json:"ended_by,omitempty"`
}
