package controller

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/internal/drift"
)

func TestAPlanWarnsOfASecretThatItsLineDoesNotEscape(t *testing.T) {
	script := drift.Resource{
		ID:      "file:/script",
		Secrets: map[string]drift.SecretRef{"secrets.db": {Provider: "age", Name: "secrets/db.age"}},
		Content: &drift.Content{Open: func() ([]byte, error) { return []byte(`P="${secret:db}"`), nil }},
	}
	for _, c := range []struct {
		value, changed string
		warns          bool
	}{{"pa$word", script.ID, true}, {"password", script.ID, false}, {"pa$word", "file:/other", false}} {
		h := &host{planned: &remote.Reply{Changes: map[string]string{c.changed: "digest"}}}
		h.unfit = unfitLines([]drift.Resource{script}, map[string][]byte{"secrets/db.age": []byte(c.value)})
		var said strings.Builder
		say := func(format string, args ...any) { fmt.Fprintf(&said, format, args...) }

		(&Controller{Console: Console{Say: say}, hosts: []*host{h}}).warnOfUnfitSecrets()
		if strings.Contains(said.String(), "line 1 of file:/script") != c.warns {
			t.Errorf("%+v: the plan says %q", c, said.String())
		}
	}
}
