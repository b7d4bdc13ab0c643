// Package release signs a catalog for a fleet with one signature, and gives each host a ticket with which it can verify its own part
// without any other:
//
//	b := release.New(revision, 1, time.Now())
//	b.Add(release.Entry{Host: "web-1", …})
//	text, tickets, err := b.Tickets(sign)
//	…
//	text, entry, err := ticket.Verify(signers, "web-1") // on the host
//
// The hosts' entries are the leaves of a hash tree, as in RFC 6962. The signed text has its root, and a ticket the few hashes between
// an entry and the root. So a hub that was broken into cannot give a host anything that was not signed for this host.
package release

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"gyrum.ai/app/protocol/signature"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
	"gyrum.ai/internal/util/compat"
)

// Schema is the version of the signed text.
const Schema = "https://gyrum.ai/schemas/release.v1.json"

// Text is what the catalog's key signs.
type Text struct {
	Schema string `json:"schema"`
	// Revision is the git commit of the catalog.
	Revision string `json:"revision"`
	// At is when the release was made. A host refuses one that is older than the one it has.
	At time.Time `json:"at"`
	// People is how many have to sign an approval. The hosts read it in their catalogs.
	People int `json:"people"`
	// Hosts is the number of entries, and Root the root of their tree.
	Hosts int64     `json:"hosts"`
	Root  tlog.Hash `json:"root"`
	// Stage is the filter of a release for some hosts only. Whole then identifies the catalog for all of them, see Builder.Whole.
	Stage string `json:"stage,omitempty"`
	Whole string `json:"whole,omitempty"`
}

// Entry is what a release has for one host.
type Entry struct {
	Host string `json:"host"`
	// Roles and Labels are for the hub, which does not read the files.
	Roles  []string          `json:"roles"`
	Labels map[string]string `json:"labels,omitempty"`
	// Digest is the catalog digest of the host.
	Digest string `json:"digest"`
	// Files has the SHA-256 of each file of the host's catalog. A path that ends in a slash is a folder. One such
	// path may name the version of gyrum that the host needs.
	Files map[string]string `json:"files"`
	// ExpireAfter is set if the record is the template of a pool. Members that are silent for so long are removed.
	ExpireAfter string `json:"expire_after,omitempty"`
}

// Ticket is an entry with the proof that it belongs to a signed text.
type Ticket struct {
	Text      string           `json:"text"`
	Signature string           `json:"signature"`
	Entry     json.RawMessage  `json:"entry"`
	Index     int64            `json:"index"`
	Proof     tlog.RecordProof `json:"proof"`
}

// Builder collects the entries of a release.
type Builder struct {
	// UndoOn becomes that of the bundle.
	UndoOn  string
	records map[string]Record
	// roles has the descriptions of the roles, by name.
	roles map[string]string
	// Content has the files of the release by their SHA-256, if Pack has made it. Most hosts share most of them. Sources above
	// catalog.MaxSource are in streamed instead; Upload sends both.
	Content  map[string][]byte
	streamed map[string]*drift.Content
	text     Text
	entries  []Entry
	// quorum and guards are the policy of the catalog, if Pack has made the builder.
	quorum int
	guards Guards
	// parts identifies what the catalog has for each host.
	parts []string
}

// New returns a builder for a release without hosts.
func New(revision string, people int, at time.Time) *Builder {
	return &Builder{streamed: map[string]*drift.Content{}, text: Text{Schema: Schema, Revision: revision, People: people, At: at.UTC().Truncate(time.Millisecond)}}
}

// Add adds the entry of a host.
func (b *Builder) Add(e Entry) { b.entries = append(b.entries, e) }

// Tickets signs the release and returns a ticket for each host.
func (b *Builder) Tickets(sign func(text []byte) ([]byte, error)) (map[string]*Ticket, error) {
	slices.SortFunc(b.entries, func(a, b Entry) int { return strings.Compare(a.Host, b.Host) })
	var hashes []tlog.Hash
	stored := tlog.HashReaderFunc(func(at []int64) ([]tlog.Hash, error) {
		out := make([]tlog.Hash, len(at))
		for i, index := range at {
			out[i] = hashes[index]
		}
		return out, nil
	})
	leaves := make([]json.RawMessage, len(b.entries))
	for i, e := range b.entries {
		leaf, err := canonical.Marshal(e)
		if err != nil {
			return nil, err
		}
		leaves[i] = leaf
		more, err := tlog.StoredHashes(int64(i), leaf, stored)
		if err != nil {
			return nil, err
		}
		hashes = append(hashes, more...)
	}
	var err error
	b.text.Hosts = int64(len(leaves))
	if b.text.Root, err = tlog.TreeHash(b.text.Hosts, stored); err != nil {
		return nil, err
	}
	text, err := canonical.Marshal(b.text)
	if err != nil {
		return nil, err
	}
	signed, err := sign(text)
	if err != nil {
		return nil, err
	}
	tickets := make(map[string]*Ticket, len(leaves))
	for i, leaf := range leaves {
		proof, err := tlog.ProveRecord(b.text.Hosts, int64(i), stored)
		if err != nil {
			return nil, err
		}
		tickets[b.entries[i].Host] = &Ticket{Text: string(text), Signature: string(signed), Entry: leaf, Index: int64(i), Proof: proof}
	}
	return tickets, nil
}

// Record has the fields of a host record that only describe the host.
type Record struct {
	Description string `json:"description,omitempty"`
	Address     string `json:"address,omitempty"`
}

// Bundle is a signed release with all its entries, as a hub gets it.
type Bundle struct {
	Text      string  `json:"text"`
	Signature string  `json:"signature"`
	Entries   []Entry `json:"entries"`
	// Signers is the file with the signers that the hosts accept.
	Signers string `json:"signers"`
	// CommitMessage is for the hub's pages. It is not signed, and hosts do not get it.
	CommitMessage string `json:"commit_message,omitempty"`
	// Records is for the hub's pages too, by host name.
	Records map[string]Record `json:"records,omitempty"`
	// RoleDescriptions is for the hub's pages too, by role name.
	RoleDescriptions map[string]string `json:"role_descriptions,omitempty"`
	// UndoOn is the catalog's setting undo_on, which the hub proposes to approvers. It is not signed.
	UndoOn string `json:"undo_on,omitempty"`
	// Recover asks the hub to take a policy that lacks signatures. Only an admin may do that, and hosts do not follow.
	Recover bool `json:"recover,omitempty"`
}

// Sign signs the release and returns it with all entries.
func (b *Builder) Sign(signers string, sign func(text []byte) ([]byte, error)) (*Bundle, error) {
	bundle := &Bundle{Signers: signers, Records: b.records, RoleDescriptions: b.roles, UndoOn: b.UndoOn}
	_, err := b.Tickets(func(text []byte) ([]byte, error) {
		signed, err := sign(text)
		bundle.Text, bundle.Signature = string(text), string(signed)
		return signed, err
	})
	bundle.Entries = b.entries
	return bundle, err
}

// Tickets returns a ticket for each host of a bundle. It fails if the entries are not those that were signed.
func (b *Bundle) Tickets() (*Text, map[string]*Ticket, error) {
	text := &Text{}
	if err := json.Unmarshal([]byte(b.Text), text); err != nil {
		return nil, nil, fmt.Errorf("the release: %w", err)
	}
	tickets, err := (&Builder{text: *text, entries: b.Entries}).Tickets(func(made []byte) ([]byte, error) {
		if string(made) != b.Text {
			return nil, errors.New("the release was signed with other entries")
		}
		return []byte(b.Signature), nil
	})
	return text, tickets, err
}

// Verify returns what the catalog's key has signed for a host.
func (t *Ticket) Verify(signers signature.Signers, host string) (*Text, *Entry, error) {
	if _, err := signers.Verify(signature.Catalog, []byte(t.Text), []byte(t.Signature)); err != nil {
		return nil, nil, fmt.Errorf("the release of the catalog: %w", err)
	}
	text, entry := &Text{}, &Entry{}
	if err := errors.Join(json.Unmarshal([]byte(t.Text), text), json.Unmarshal(t.Entry, entry)); err != nil {
		return nil, nil, fmt.Errorf("the release of the catalog: %w", err)
	}
	switch err := tlog.CheckRecord(t.Proof, text.Hosts, text.Root, t.Index, tlog.RecordHash(t.Entry)); {
	case text.Schema != Schema && compat.Before(compat.Current, compat.Needed(entry.Files)):
		return nil, nil, errors.New(compat.Refusal(compat.Needed(entry.Files), compat.Current))
	case text.Schema != Schema:
		return nil, nil, fmt.Errorf("the release has the format %s, which this gyrum does not know; upgrade gyrum", text.Schema)
	case err != nil:
		return nil, nil, fmt.Errorf("the release does not contain what came with it: %w", err)
	case entry.Host != host:
		return nil, nil, fmt.Errorf("this part of the release is for %s, not for %s", entry.Host, host)
	}
	return text, entry, nil
}
