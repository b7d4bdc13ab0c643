package fleetplan

import (
	"context"
	"strings"
	"testing"

	"gyrum.ai/app/protocol/view"
)

// quietHub has two hosts, and none that somebody asks for.
type quietHub struct{}

func (quietHub) Get(_ context.Context, _ string, out any) error {
	*out.(*view.Fleet) = view.Fleet{Total: 2}
	return nil
}

func TestANameWithATypingErrorIsNoHealthyFleet(t *testing.T) {
	for words, wrong := range map[string]bool{"host:web-11": true, "role:wbe": true, "label.site=fra role:web": true, "state:drift": false, "role:web state:silent": false} {
		if _, err := Selected(t.Context(), quietHub{}, words); (err != nil) != wrong || wrong && !strings.Contains(err.Error(), "no host matches "+words) {
			t.Errorf("%s: %v", words, err)
		}
	}
}

func TestAHubWithoutStatesSelectsNoHostByOne(t *testing.T) {
	_, err := Selected(t.Context(), quietHub{}, "-package:nginx=absent")
	if err == nil || !strings.Contains(err.Error(), "upgrade gyrum-hub") {
		t.Errorf("got %v", err)
	}
}
