package tape

import (
	"slices"
	"strings"
	"testing"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
)

func TestOnlyOlderTapesAreAdapted(t *testing.T) {
	released := changes
	t.Cleanup(func() { changes = released })
	before := currentRevision()
	changes = append(slices.Clone(changes),
		change{capability: "label", reply: `{"labelled":false}`},
		change{capability: "user_entry", members: []string{"remote"}},
		change{capability: "line_state", fields: []string{"after"}},
	)
	recorded := []Exchange{
		{Capability: "user_entry", Request: []byte(`{"name":"a"}`), Reply: []byte(`{"exists":true}`)},
		{Capability: "line_state", Request: []byte(`{"id":"same"}`), About: canonical.Digest([]byte(`{"key":"k","line":"a"}`)), Reply: []byte(`{"same":1}`)},
		{Capability: "line_state", Request: []byte(`{"id":"edited"}`), About: canonical.Digest([]byte(`{"key":"k","line":"a"}`)), Reply: []byte(`{"same":1}`)},
	}
	declared := []drift.Resource{
		{ID: "same", View: []byte(`{"after":"x","key":"k","line":"a"}`)},
		{ID: "edited", View: []byte(`{"after":"x","key":"k","line":"b"}`)},
	}
	for _, c := range []struct{ capability, request, older string }{
		{"label", `{"path":"/a"}`, `{"labelled":false}`},
		{"user_entry", `{"name":"a","remote":true}`, `{"exists":true}`},
		{"user_entry", `{"name":"b","remote":true}`, NotOnTape},
		{"line_state", `{"id":"same"}`, `{"same":1}`},
		{"line_state", `{"id":"edited"}`, NotOnTape},
		{"file_stat", `{"path":"/a"}`, NotOnTape},
	} {
		for _, age := range []struct {
			marker []Exchange
			want   string
		}{
			{nil, c.older},
			{[]Exchange{before}, c.older},
			{NewRecorder(nil, nil).Tape(Header{}).Exchanges, NotOnTape},
			{[]Exchange{{Capability: revising, Reply: []byte(`{"revision":9999}`)}}, NotOnTape},
			{[]Exchange{{Capability: revising, Reply: []byte(`{"revision":-1}`)}}, NotOnTape},
		} {
			tape := &Tape{Exchanges: slices.Concat(recorded, age.marker)}
			got, err := tape.Player(declared).For("some").Ask(t.Context(), c.capability, []byte(c.request))
			if err != nil || !strings.Contains(string(got), age.want) {
				t.Errorf("%s %s with %s: %s, %v; want %s", c.capability, c.request, age.marker, got, err, age.want)
			}
		}
	}
}
