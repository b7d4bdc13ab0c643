package lock

import (
	"strings"
	"testing"

	"gyrum.ai/engine/plugin"
	"gyrum.ai/internal/backend/program"
)

func TestTheLockPinsPrograms(t *testing.T) {
	withQuery := func(query program.Template) plugin.Info {
		digest := "sha256:" + strings.Repeat("0", 64)
		return plugin.Info{Type: "x_a", Observe: digest, Apply: digest, Manifest: &plugin.Manifest{
			Observe:  map[string]plugin.Grant{"program_query": {Scope: []string{"id"}}},
			Programs: &program.Set{Queries: map[string]program.Template{"all": query}},
		}}
	}
	reviewed := withQuery(program.Template{Run: []string{"/bin/a"}})
	l, err := Parse(Make([]plugin.Info{reviewed}, nil, false).Format())
	if err != nil {
		t.Fatal(err)
	}
	if problems := l.Check(reviewed); problems != nil {
		t.Errorf("the reviewed type is refused: %v", problems)
	}
	for want, query := range map[string]program.Template{
		"with the programs sha256:": {Run: []string{"/bin/b"}},
		"with the socket /run/a":    {Run: []string{"/bin/a"}, Socket: "/run/a"},
	} {
		if got := strings.Join(l.Admit(withQuery(query)).Problems, "\n"); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
