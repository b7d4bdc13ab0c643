package operator

import (
	"context"
	"encoding/json"
	"net"
	"strings"
	"testing"

	"gyrum.ai/app/protocol/pipe"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/internal/util/compat"
)

// hubOf is a network with a hub that describes itself, and does nothing else.
type hubOf struct {
	pipe.Network
	about view.Hub
}

func (h hubOf) HTTP(context.Context, pipe.HTTP) (pipe.Reply, error) {
	body, err := json.Marshal(h.about)
	return pipe.Reply{Status: pipe.StatusOK, Body: body}, err
}

// clientOf returns a client that knows a pin, for a hub that describes itself in some way.
func clientOf(t *testing.T, pin string, about view.Hub) *Client {
	near, far := net.Pipe()
	go pipe.Serve(t.Context(), far, far, func(func(pipe.Event)) pipe.Network { return hubOf{about: about} })

	c := &Client{Hub: pipe.Hub{Pin: pin}, link: pipe.New(near, nil)}
	t.Cleanup(func() { c.Close() })
	return c
}

func TestAHubThatIsTooOldIsRefused(t *testing.T) {
	for _, version := range []string{"0.10.0", "0+1408.g3c647696", ""} {
		err := clientOf(t, "known", view.Hub{Version: version}).greet(t.Context())
		if err == nil || !strings.Contains(err.Error(), "needs "+compat.Oldest+" or later; upgrade gyrum-hub") {
			t.Errorf("%q: %v", version, err)
		}
	}
}

func TestOnlyAnUnknownPinIsLearned(t *testing.T) {
	for pin, want := range map[string]string{"known": "known", "": "offered"} {
		c := clientOf(t, pin, view.Hub{Pin: "offered", Version: compat.Oldest})
		if err := c.greet(t.Context()); err != nil || c.Hub.Pin != want {
			t.Errorf("%q: got the pin %q, and %v", pin, c.Hub.Pin, err)
		}
	}
}
