package undo

import (
	"encoding/json"
	"testing"

	"gyrum.ai/engine/host"
)

func TestAnEarlierCommitOfACheckoutIsARisk(t *testing.T) {
	for observed, risks := range map[string]int{`{"commit":"old"}`: 1, `{"commit":"new"}`: 0, `null`: 0} {
		checkout := createdThing(`{"commit":"new","id":"git:/srv/app","path":"/srv/app","type":"git"}`)
		checkout.Observed = json.RawMessage(observed)
		checkout.Effects = []host.Effect{{Name: "git_checkout"}}
		got := Applied{StateDir: t.TempDir()}.earlierVersions([]*thing{checkout})
		if len(got) != risks {
			t.Errorf("after %s, the risks are %q; want %d", observed, got, risks)
		}
	}
}
