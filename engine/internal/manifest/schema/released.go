package schema

import (
	"compress/gzip"
	"embed"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"

	"gyrum.ai/internal/compat"
)

// recorded has the definitions of each release with a hub. scripts/compat record adds one.
//
//go:embed released/*.json.gz
var recorded embed.FS

// Release has the definitions of an earlier version of gyrum, without their texts and traits. They are decoded when they are first used.
type Release struct {
	Version string

	table func() *recordedTable
	types sync.Map // a *Type by name
	same  sync.Map // the result of Unchanged by *FieldValue
}

type recordedTable struct {
	Role, Host, Catalog *Alt
	Types               []recordedType
}

// recordedType is a Type whose patterns are not compiled yet.
type recordedType struct {
	Name       string
	Def, Rules json.RawMessage
}

// Releases returns the recorded releases, the newest first.
var Releases = sync.OnceValue(func() []*Release {
	entries, err := recorded.ReadDir("released")
	mustDecode(err)
	var all []*Release
	for _, entry := range entries {
		all = append(all, &Release{
			Version: strings.TrimSuffix(entry.Name(), ".json.gz"),
			table:   sync.OnceValue(func() *recordedTable { return readRecorded(entry.Name()) }),
		})
	}
	slices.SortFunc(all, func(a, b *Release) int { return compat.Compare(b.Version, a.Version) })
	return all
})

func readRecorded(name string) *recordedTable {
	file, err := recorded.Open("released/" + name)
	mustDecode(err)
	defer file.Close()
	text, err := gzip.NewReader(file)
	mustDecode(err)
	table := &recordedTable{}
	mustDecode(json.NewDecoder(text).Decode(table))
	return table
}

// mustDecode panics if the embedded definitions are damaged. TestRecordedDefinitions decodes all of them.
func mustDecode(err error) {
	if err != nil {
		panic(fmt.Errorf("the recorded definitions of a release: %w", err))
	}
}

// Role returns the definition of a role manifest.
func (r *Release) Role() *Alt { return r.table().Role }

// Host returns the definition of a host record.
func (r *Release) Host() *Alt { return r.table().Host }

// Catalog returns the definition of catalog.yaml.
func (r *Release) Catalog() *Alt { return r.table().Catalog }

// Type returns a built-in type as the release defined it, or nil if the release did not have it.
func (r *Release) Type(name string) *Type {
	if known, has := r.types.Load(name); has {
		return known.(*Type)
	}
	var t *Type
	for _, stored := range r.table().Types {
		if stored.Name != name {
			continue
		}
		t = &Type{Name: name}
		mustDecode(json.Unmarshal(stored.Def, &t.Def))
		if stored.Rules != nil {
			mustDecode(json.Unmarshal(stored.Rules, &t.Rules))
		}
	}
	known, _ := r.types.LoadOrStore(name, t)
	return known.(*Type)
}

// Unchanged reports whether one of the release's fields accepts the same values as today's. A valid value needs no second check then.
func (r *Release) Unchanged(then, now *FieldValue) bool {
	if same, known := r.same.Load(then); known {
		return same.(bool)
	}
	same := sameValue(&then.Value, &now.Value)
	r.same.Store(then, same)
	return same
}

func sameValue(a, b *Value) bool {
	if a == nil || b == nil {
		return a == b
	}
	return slices.EqualFunc(a.Alts, b.Alts, sameAlt)
}

func sameAlt(a, b *Alt) bool {
	sameField := func(x, y FieldValue) bool {
		return x.Name == y.Name && x.Required == y.Required && sameValue(&x.Value, &y.Value)
	}
	sameLabel := func(x, y Label) bool {
		return samePatterns(x.Match, y.Match) && samePatterns(x.Reject, y.Reject) && sameValue(&x.Value, &y.Value)
	}
	sameStrings := a.NonEmpty == b.NonEmpty && slices.Equal(a.Enum, b.Enum) && samePatterns(a.Match, b.Match) && samePatterns(a.Reject, b.Reject)
	sameNumbers := a.Min == b.Min && a.Max == b.Max
	sameLists := a.MinItems == b.MinItems && sameValue(a.Items, b.Items)
	sameMappings := a.Open == b.Open && slices.EqualFunc(a.Fields, b.Fields, sameField) && slices.EqualFunc(a.Labels, b.Labels, sameLabel)
	return a.Kind == b.Kind && sameStrings && sameNumbers && sameLists && sameMappings
}

func samePatterns(a, b []*Pattern) bool {
	return slices.EqualFunc(a, b, func(x, y *Pattern) bool { return x.Text == y.Text })
}

// Derived reports whether the field is made of other fields.
func (f *FieldValue) Derived() bool { return len(f.Alts) > 0 && f.Alts[0].Made != nil }
