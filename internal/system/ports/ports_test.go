package ports

import (
	"slices"
	"testing"

	"gyrum.ai/internal/format/procnet"
)

func TestListening(t *testing.T) {
	const text = `  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode
   0: 0100007F:1F90 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0        0 77 1 0 100 0 0 10 0
   1: 0100007F:0050 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0        0 78 1 0 100 0 0 10 0
   2: 0100007F:0050 0100007F:D431 01 00000000:00000000 00:00000000 00000000     0        0 79 1 0 100 0 0 10 0
`
	sockets, err := procnet.Parse(procnet.TCP, text)
	if err != nil {
		t.Fatal(err)
	}
	if got := Listening(sockets, nil); !slices.Equal(got, []string{"tcp 80", "tcp 8080"}) {
		t.Errorf("%q", got)
	}
	if got := Listening(sockets, map[string]bool{"78": true, "79": true}); !slices.Equal(got, []string{"tcp 80"}) {
		t.Errorf("of one process: %q", got)
	}
}
