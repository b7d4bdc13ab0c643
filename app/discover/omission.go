package discover

import "strings"

// Reason is why something is not declared.
type Reason string

// The reasons for an omission.
const (
	// Data changes while the host runs, or is too large for a catalog. It needs a backup.
	Data Reason = "data"
	// ThisMachine is what another host must not get, such as its addresses and its identity.
	ThisMachine Reason = "machine"
	// Unsupported is what no resource can express, or what adopt cannot read.
	Unsupported Reason = "unsupported"
	// Skipped could be declared, but a person has to decide.
	Skipped Reason = "skipped"
)

// Omission is a difference from a fresh installation that no role declares.
type Omission struct {
	// What is a path or a short description.
	What   string `json:"what"`
	Reason Reason `json:"reason"`
	Detail string `json:"detail,omitempty"`
	// Directory is set for data that needs no mention if a backup covers this path.
	Directory string `json:"-"`
	// Bytes is the size of data, if it is known.
	Bytes int64 `json:"bytes,omitempty"`
	// Adopt has the ids for Take that declare it anyway, and Role the role that they belong to.
	Adopt []string `json:"adopt,omitempty"`
	Role  string   `json:"role,omitempty"`
}

func (r *Role) omit(what string, reason Reason, detail string) {
	r.Omitted = append(r.Omitted, Omission{What: strings.ToValidUTF8(what, "?"), Reason: reason, Detail: detail})
}

// omittedFile returns the omission of a file that Take can declare.
func omittedFile(f *file, reason Reason, detail string) Omission {
	o := Omission{What: strings.ToValidUTF8(f.path, "?"), Reason: reason, Detail: detail}
	switch {
	case f.tooLarge || o.What != f.path || IsOfMachine(f.path) && len(f.raw) > 0 && (isHidden(f) || HasSecret(f.raw)):
	case f.target != "":
		o.Adopt = []string{"symlink:" + f.path}
	default:
		o.Adopt = []string{"file:" + f.path}
	}
	return o
}
