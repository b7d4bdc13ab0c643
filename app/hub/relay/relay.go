// Package relay connects WebSocket clients to byte streams. A hub holds one mostly idle connection for each host, so the package works
// on single frames and borrows large buffers only while data flows.
package relay

import (
	"context"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/gobwas/ws"
)

const (
	// idleSize holds an acknowledgement or a ping, and busySize a TLS record.
	idleSize, busySize = 256, 16 << 10
	writeTimeout       = time.Minute
)

var buffers = sync.Pool{New: func() any { return new([busySize]byte) }}

// Handler upgrades each request and relays it to a connection from dial, until either side closes or ctx ends.
func Handler(ctx context.Context, dial func(context.Context) (net.Conn, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if !strings.EqualFold(r.Header.Get("Upgrade"), "websocket") {
			http.Error(w, "this route needs a WebSocket; a reverse proxy must forward the Upgrade and Connection headers", http.StatusUpgradeRequired)
			return
		}
		backend, err := dial(r.Context())
		if err != nil {
			http.Error(w, "the hub cannot relay the connection; see its Health page", http.StatusServiceUnavailable)
			return
		}
		client, _, _, err := ws.HTTPUpgrader{Timeout: writeTimeout}.Upgrade(r, w)
		if client == nil {
			backend.Close()
			return
		}
		l := &link{client: client, backend: backend}
		if err != nil { // Upgrade has answered
			l.close()
			return
		}
		// Returning frees the buffers of net/http and the large stack of the TLS handshake.
		stop := context.AfterFunc(ctx, l.close)
		go func() { l.receive(); backend.Close() }() // send still delivers what it has read, such as the reason for a refusal
		go func() { l.send(); stop(); l.close() }()
	}
}

type link struct {
	client, backend net.Conn
	writing         sync.Mutex
}

func (l *link) close() {
	l.backend.Close()
	l.client.Close()
}

// receive passes the payload of the client's frames to the backend.
func (l *link) receive() {
	for state := ws.StateServerSide; ; {
		h, err := ws.ReadHeader(l.client)
		if err != nil || ws.CheckHeader(h, state) != nil {
			return
		}
		if h.OpCode.IsControl() {
			err = l.control(h)
		} else if state, err = ws.StateServerSide, l.forward(h); !h.Fin {
			state |= ws.StateFragmented
		}
		if err != nil || h.OpCode == ws.OpClose {
			return
		}
	}
}

func (l *link) forward(h ws.Header) error {
	buffer := buffers.Get().(*[busySize]byte)
	defer buffers.Put(buffer)
	for done := int64(0); done < h.Length; {
		n, err := l.client.Read(buffer[:min(busySize, h.Length-done)])
		ws.Cipher(buffer[:n], h.Mask, int(done%4))
		if _, failed := l.backend.Write(buffer[:n]); failed != nil {
			return failed
		}
		if done += int64(n); err != nil {
			return err
		}
	}
	return nil
}

// control answers a ping or a close frame.
func (l *link) control(h ws.Header) error {
	payload := make([]byte, h.Length) // at most 125 bytes, see ws.CheckHeader
	if _, err := io.ReadFull(l.client, payload); err != nil || h.OpCode == ws.OpPong {
		return err
	}
	if ws.Cipher(payload, h.Mask, 0); h.OpCode == ws.OpPing {
		return l.write(ws.NewPongFrame(payload))
	}
	return l.write(ws.NewCloseFrame(payload))
}

// send passes what the backend writes to the client.
func (l *link) send() {
	idle := make([]byte, idleSize)
	for {
		full, err := l.sendOnce(idle)
		for full && err == nil {
			buffer := buffers.Get().(*[busySize]byte)
			full, err = l.sendOnce(buffer[:])
			buffers.Put(buffer)
		}
		if err != nil {
			return
		}
	}
}

func (l *link) sendOnce(buffer []byte) (full bool, err error) {
	n, err := l.backend.Read(buffer)
	if n > 0 {
		err = l.write(ws.NewBinaryFrame(buffer[:n])) // the next read repeats its error
	}
	return n == len(buffer), err
}

func (l *link) write(f ws.Frame) error {
	l.writing.Lock()
	defer l.writing.Unlock()
	if err := l.client.SetWriteDeadline(time.Now().Add(writeTimeout)); err != nil {
		return err
	}
	_, err := l.client.Write(ws.MustCompileFrame(f)) // header and payload in one TLS record
	return err
}
