package sshdconfig

import (
	"strings"
	"testing"
)

func TestPorts(t *testing.T) {
	for text, want := range map[string]string{
		"UsePAM yes": "22", "Port 1\nPort 2": "1 2", "Port 1\nListenAddress [::]:2": "2", "ListenAddress ::\nListenAddress 192.0.2.1:2": "2 22",
	} {
		c, err := load(text, "")
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(c.Ports(), " "); got != want {
			t.Errorf("%q: %s, want %s", text, got, want)
		}
	}
}
