package manifest

import (
	"slices"
	"testing"

	"gyrum.ai/engine/internal/manifest/document"
	"gyrum.ai/engine/internal/manifest/schema"
)

// A field that is added with a default changes the view of every resource of its type, but not what earlier releases compute.
func TestALaterFieldWithADefault(t *testing.T) {
	decode := func(fields string) *Role {
		r := &document.Report{}
		n := document.Parse(r, []byte("{role: r, version: 1, resources: [{type: group, name: a"+fields+"}]}"))
		role := new(Loader).DecodeRole("r", n, r)
		if len(r.Findings) > 0 {
			t.Fatal(r.Findings)
		}
		return role
	}
	release := schema.Releases()[0]
	before := decode("").Resources[0].View

	// The test takes the field system out of the release, since today's definitions are shared with parallel tests.
	def := release.Type("group").Def
	recorded := def.Fields
	def.Fields = slices.DeleteFunc(slices.Clone(recorded), func(f schema.FieldValue) bool { return f.Name == "system" })
	defer func() { def.Fields = recorded }()

	const want = `{"id":"group:a","name":"a","state":"present","type":"group"}`
	if got := decode("").ReadBy(release); got.Unknown != "" || string(got.Views[0]) != want {
		t.Errorf("%q, %s; today's view is %s", got.Unknown, got.Views[0], before)
	}
	if got := decode(", system: true").ReadBy(release); got.Unknown != "the field system in group:a" {
		t.Errorf("with the field: %q", got.Unknown)
	}
}
