package tape

import (
	"context"
	"strings"
	"testing"

	"gyrum.ai/internal/drift"
)

func TestRepliesAboutARotatedSecretAreNotReplayed(t *testing.T) {
	declare := func(digest string) []drift.Resource {
		return []drift.Resource{
			{ID: "a", View: []byte(`{}`), Ciphertexts: map[string]string{"age:a": digest, "age:b": "1"}},
			{ID: "b", View: []byte(`{}`), Ciphertexts: map[string]string{"age:b": "1"}},
		}
	}
	const reply = `{"same":true}`
	machine := askerFunc(func(context.Context, string, []byte) ([]byte, error) { return []byte(reply), nil })
	for _, capability := range []string{"content_matches", "env_file", "line_state", "entry_state", "shadow_entry", "postgres_role"} {
		for _, c := range []struct {
			name      string
			then, now []drift.Resource
			id, want  string
		}{
			{"unchanged", declare("1"), declare("1"), "a", reply},
			{"rotated", declare("1"), declare("2"), "a", NotOnTape + ": age:a has changed"},
			{"another secret rotated", declare("1"), declare("2"), "b", reply},
			{"tape without digests", []drift.Resource{{ID: "a", View: []byte(`{}`)}}, declare("2"), "a", reply},
		} {
			request := `{"id":"` + c.id + `"}`
			recorder := NewRecorder(machine, c.then)
			ask(t, recorder.For("some"), capability, request)
			if got := ask(t, recorder.Tape(Header{}).Player(c.now).For("some"), capability, request); !strings.Contains(got, c.want) {
				t.Errorf("%s, %s: %s; want %s", capability, c.name, got, c.want)
			}
		}
	}
}
