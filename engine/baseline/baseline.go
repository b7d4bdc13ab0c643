// Package baseline remembers, for each resource, the declaration that the host last matched. With it, a plan can tell a change of
// the catalog from an edit on the host. The records contain no secret and no content of a file, only digests of them.
package baseline

import (
	"bytes"
	"encoding/json"
	"errors"
	"reflect"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
)

// Baseline is the content of baseline.json in the state directory.
type Baseline struct {
	// Serial is different after each change of the file. It is empty if there is no file.
	Serial  string            `json:"serial"`
	Records map[string]Record `json:"records"`
	// LastRun is the newest run of the journal that the records take into account. Release 0.5.0 omits it.
	LastRun string `json:"last_run,omitempty"`

	// unseen has the resources that later runs have changed.
	unseen map[string]bool
}

// Record describes a resource at a time when the host matched its declaration.
type Record struct {
	Type string `json:"type"`
	// Declaration is the result of DeclarationOf.
	Declaration string `json:"declaration"`
	// View and Declared are those of the resource. Declared is omitted if it equals View, or has the content of a file.
	View     json.RawMessage `json:"view"`
	Declared json.RawMessage `json:"declared,omitempty"`
	Content  *Content        `json:"content,omitempty"`
	Implied  bool            `json:"implied,omitempty"`
	Secrets  *Secrets        `json:"secrets,omitempty"`
	Observed json.RawMessage `json:"observed"`

	// Touched is set if gyrum has begun to change the resource since, and has not seen it in sync afterwards.
	Touched bool `json:"touched,omitempty"`
	// Outdated is set if a run has changed the resource without updating the record. The host may have matched another declaration since.
	Outdated bool `json:"outdated,omitempty"`
	// Dropped is set if the catalog no longer has the resource.
	Dropped bool `json:"dropped,omitempty"`
	// Run is the apply that last changed the resource, and Previous the record before it. An undo of that apply restores Previous.
	Run      string  `json:"run,omitempty"`
	Previous *Record `json:"previous,omitempty"`
}

// Content identifies the declared content of a file.
type Content struct {
	SHA256 string `json:"sha256"`
	Size   int64  `json:"size"`
}

// Secrets identifies the secrets of a resource.
type Secrets struct {
	Refs map[string]drift.SecretRef `json:"refs"`
	// Ciphertexts is a digest of the encrypted files.
	Ciphertexts string `json:"ciphertexts"`
	// Values and File are the keyed digests of host.Reader.SecretDigests.
	Values string `json:"values,omitempty"`
	File   string `json:"file,omitempty"`
}

// Same reports whether two resources have the same secrets. Either may be nil, for a resource without any.
func (s *Secrets) Same(other *Secrets) bool {
	if s == nil || other == nil {
		return s == other
	}
	if s.Values != "" && other.Values != "" {
		return s.Values == other.Values // encrypting a secret again does not change it
	}
	return s.Ciphertexts == other.Ciphertexts && reflect.DeepEqual(s.Refs, other.Refs)
}

// SecretsOf returns what identifies the secrets of a resource with these keyed digests, or nil if it has none.
func SecretsOf(r *drift.Resource, values, file string) *Secrets {
	if len(r.Secrets) == 0 {
		return nil
	}
	ciphertexts, _ := json.Marshal(r.Ciphertexts) // a map of strings always has a JSON form
	return &Secrets{Refs: r.Secrets, Ciphertexts: canonical.Digest(ciphertexts), Values: values, File: file}
}

// DeclarationOf returns a digest of all that a resource declares, apart from the values of its secrets.
func DeclarationOf(r *drift.Resource) string {
	declaration := string(r.Declared)
	if r.Content != nil {
		declaration += r.Content.SHA256
	}
	return canonical.Digest([]byte(declaration))
}

// NewRecord returns the record of a resource that is in sync.
func NewRecord(r *drift.Resource, observed json.RawMessage, secrets *Secrets) Record {
	record := Record{Type: r.Type, Declaration: DeclarationOf(r), View: r.View, Implied: r.ImpliedBy != nil, Secrets: secrets, Observed: observed}
	if r.Content != nil {
		record.Content = &Content{SHA256: r.Content.SHA256, Size: r.Content.Size}
	} else if !bytes.Equal(r.Declared, r.View) {
		record.Declared = r.Declared
	}
	return record
}

// Describes reports whether a resource asks for what it did when the record was made. The name of a
// source does not matter, nor whether the content comes from a template.
func (r Record) Describes(res *drift.Resource) bool {
	return r.Declaration == DeclarationOf(res) || SameDocument(r.View, res.View)
}

// errNoContent is returned for the content of an earlier declaration.
var errNoContent = errors.New("only the digest of the earlier content is known")

// Resource returns the resource that the record describes. It can be observed, but not applied.
func (r Record) Resource(id string) drift.Resource {
	resource := drift.Resource{Type: r.Type, ID: id, View: canonicalForm(r.View), Declared: canonicalForm(r.View)}
	if r.Declared != nil {
		resource.Declared = canonicalForm(r.Declared)
	}
	if r.Content != nil {
		open := func() ([]byte, error) { return nil, errNoContent }
		resource.Content = &drift.Content{SHA256: r.Content.SHA256, Size: r.Content.Size, Open: open}
	}
	if r.Secrets != nil {
		resource.Secrets = r.Secrets.Refs
	}
	if r.Implied {
		resource.ImpliedBy = []*drift.Resource{}
	}
	return resource
}

// canonicalForm undoes the escapes that encoding/json adds to a stored document.
func canonicalForm(document json.RawMessage) json.RawMessage {
	if len(document) == 0 {
		return json.RawMessage("null")
	}
	transformed, err := canonical.Transform(document)
	if err != nil {
		return document
	}
	return transformed
}

// SameDocument reports whether two JSON documents have the same value. No document equals null.
func SameDocument(a, b json.RawMessage) bool {
	return bytes.Equal(canonicalForm(a), canonicalForm(b))
}

// Set stores the record of a resource that is in sync without a change by gyrum. It keeps what an undo needs if the declaration is the same.
func (b *Baseline) Set(id string, record Record) {
	if old := b.Records[id]; old.Declaration == record.Declaration {
		record.Run, record.Previous = old.Run, old.Previous
	}
	b.Records[id] = record
}

// SetChanged stores the record of a resource that a run has brought in sync. previous is nil if the resource had no record before.
func (b *Baseline) SetChanged(id string, record Record, run string, previous *Record) {
	if previous != nil {
		kept := *previous
		kept.Run, kept.Previous = "", nil
		record.Previous = &kept
	}
	record.Run = run
	b.Records[id] = record
}

// SetTouched sets Touched in the record of a resource, if there is one.
func (b *Baseline) SetTouched(id string, touched bool) {
	if record, found := b.Records[id]; found {
		record.Touched = touched
		b.Records[id] = record
	}
}

// ChangedBy returns the resources that a run was the last to change.
func (b *Baseline) ChangedBy(run string) []string {
	var ids []string
	for id, record := range b.Records {
		if run != "" && record.Run == run {
			ids = append(ids, id)
		}
	}
	return ids
}

// Revert restores the records that a run has replaced.
func (b *Baseline) Revert(run string) {
	for _, id := range b.ChangedBy(run) {
		if previous := b.Records[id].Previous; previous != nil {
			b.Records[id] = *previous
		} else {
			delete(b.Records, id)
		}
	}
}
