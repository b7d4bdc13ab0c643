package drift

import (
	"encoding/json"
	"fmt"
	"io"
)

// Resource is one declared resource of a role, as it applies to one host.
type Resource struct {
	// Role is the role whose manifest lists the resource.
	Role string
	// SharedWith lists the other roles of the host that declare the same resource.
	SharedWith []string
	// Type is the resource type, such as file or package.
	Type string
	// ID is "<type>:<name or path>", unique on the host.
	ID string
	// Declared is the whole record with defaults filled in, as canonical JSON (RFC 8785). A drift item shows it as
	// "declared", without contents that are too large to print.
	Declared json.RawMessage
	// View is Declared as a plugin gets it, also as canonical JSON. Contents are replaced by {"sha256","size"} and
	// secrets by their references, so that neither enters the sandbox.
	View json.RawMessage
	// Content is the declared content of a file; nil for a type without content, and if the content is a secret.
	Content *Content
	// Secrets maps a field path within Declared ("content", "vars.TOKEN") to the reference that the manifest has
	// there.
	Secrets map[string]SecretRef
	// Ciphertexts identifies the encrypted file behind each age reference in Secrets.
	Ciphertexts map[string]string
	// Why is the reason why every apply repeats a resource that is declared idempotent: false. It is one line for
	// people: the declared reason, or else the beginning of the role's description.
	Why string
	// Pruned is set for a resource that no manifest lists, and that removes one which the catalog has dropped. It is the id of that one.
	Pruned string `json:",omitempty"`
	// PrunedLast is set for such a resource if it is in nobody's way. It follows the other actions, and only if none has failed.
	PrunedLast bool `json:",omitempty"`
	// Pos is the place in the manifest that lists the resource.
	Pos Position
	// Template is the path of the template from which the resource's text was rendered, if there is one.
	Template string `json:"-"`
	// HasDefaultMode is set if Declared has a mode that no manifest writes out.
	HasDefaultMode bool `json:"-"`
	// ImpliedBy is set for a directory that no manifest lists. It has the resources whose parents or create_home ask for it.
	ImpliedBy []*Resource `json:"-"`
	// CoveredMounts has the ids of the mounts that are inputs only because a pattern for files covers their paths. Such an input is the
	// mount point as a directory, and the resource does not need the file system to be mounted. An ACL or a swap file that such a
	// pattern covers is listed too, and likewise stands for its path.
	CoveredMounts []string `json:"-"`
	// CustomTraits are the traits of a custom type, with defaults. They are nil for a built-in type.
	CustomTraits *Traits `json:"-"`
}

// Roles lists every role that declares the resource, its own first.
func (r *Resource) Roles() []string { return append([]string{r.Role}, r.SharedWith...) }

// Content is the declared content of a file. Its bytes are read only when they are written.
type Content struct {
	// SHA256 is the digest in lower-case hexadecimal.
	SHA256 string
	// Size is in bytes.
	Size int64
	// Source is the path of the `source:` file, empty for an inline content.
	Source string
	// Open returns the bytes. It fails if the source no longer has the digest that was planned.
	Open func() ([]byte, error)
	// Stream, if set, writes the bytes without holding them in memory. It fails like Open, but possibly after it has written them.
	Stream func(io.Writer) error
}

// MaxContentSize is the size of the largest Content, in bytes.
const MaxContentSize = 64 << 20

// CopyTo writes the bytes. After an error, the caller must discard what was written.
func (c *Content) CopyTo(w io.Writer) error {
	if c.Stream != nil {
		return c.Stream(w)
	}
	raw, err := c.Open()
	if err == nil {
		_, err = w.Write(raw)
	}
	return err
}

// SecretRef is a reference "provider:name" to a secret. The value never leaves the host side.
type SecretRef struct {
	// Provider is one of file, credential, age, exec.
	Provider string
	// Name is what the provider looks up: a path for file and age, a plain name otherwise.
	Name string
}

// String returns the reference as a manifest writes it.
func (r SecretRef) String() string { return r.Provider + ":" + r.Name }

// Position is a place in a file; Line and Column count from 1, 0 means unknown.
type Position struct {
	File   string
	Line   int
	Column int
}

// String returns file:line:column, as editors parse it.
func (p Position) String() string {
	switch {
	case p.Line == 0:
		return p.File
	case p.Column == 0:
		return fmt.Sprintf("%s:%d", p.File, p.Line)
	}
	return fmt.Sprintf("%s:%d:%d", p.File, p.Line, p.Column)
}
