package relay

import (
	"io"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/gobwas/ws"

	"gyrum.ai/internal/util/poll"
)

func TestFrames(t *testing.T) {
	backend := Listen()
	defer backend.Close()
	server := httptest.NewServer(Handler(t.Context(), backend.Dial))
	defer server.Close()
	for name, last := range map[string]ws.Frame{
		"close":                  ws.MaskFrame(ws.NewCloseFrame(nil)),
		"unmasked":               ws.NewBinaryFrame([]byte("x")),
		"stray continuation":     ws.MaskFrame(ws.NewFrame(ws.OpContinuation, true, []byte("x"))),
		"oversize control frame": {Header: ws.Header{Fin: true, Masked: true, OpCode: ws.OpPing, Length: 1 << 50}},
	} {
		received := make(chan []byte, 1)
		go func() {
			if conn, err := backend.Accept(); err == nil {
				all, _ := io.ReadAll(conn)
				received <- all
			}
		}()
		client, _, _, err := ws.Dial(t.Context(), "ws://"+server.Listener.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()
		for _, f := range []ws.Frame{ws.NewFrame(ws.OpBinary, false, []byte("frag")), ws.NewPingFrame([]byte("ping")), ws.NewFrame(ws.OpContinuation, true, []byte("mented"))} {
			if err := ws.WriteFrame(client, ws.MaskFrame(f)); err != nil {
				t.Fatal(err)
			}
		}
		want := ws.MustCompileFrame(ws.NewPongFrame([]byte("ping")))
		pong := make([]byte, len(want))
		if _, err := io.ReadFull(client, pong); err != nil || string(pong) != string(want) {
			t.Errorf("the answer to a ping: %+v, %v", pong, err)
		}
		_ = ws.WriteFrame(client, last) // the relay may close after the header
		select {
		case got := <-received:
			if string(got) != "fragmented" {
				t.Errorf("%s: the backend got %q", name, got)
			}
		case <-time.After(poll.Limit):
			t.Errorf("%s: the backend stays open", name)
		}
	}
}
