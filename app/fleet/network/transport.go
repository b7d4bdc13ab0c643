package network

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/coder/websocket"

	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/pipe"
)

// fallbackTimeout is short because a firewall that admits only HTTPS may drop packets for the NATS port.
const fallbackTimeout = 5 * time.Second

var (
	errOtherHub = errors.New("this is another hub")
	errNotHub   = errors.New("the server does not have the hub's key")
)

var clients sync.Map

// clientFor returns the HTTP client for a hub. It keeps its connections open.
func clientFor(hub pipe.Hub) *http.Client {
	c, known := clients.Load(hub)
	if !known {
		c, _ = clients.LoadOrStore(hub, newClient(transportFor(hub)))
	}
	return c.(*http.Client)
}

func newClient(t http.RoundTripper) *http.Client {
	return &http.Client{Transport: t, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
}

func newTransport(c *tls.Config) *http.Transport {
	return &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: c, TLSHandshakeTimeout: patience, ForceAttemptHTTP2: true, IdleConnTimeout: time.Minute}
}

func transportFor(hub pipe.Hub) http.RoundTripper {
	if hub.Pin == "" {
		return newTransport(nil)
	}
	// The reverse proxy is not authenticated: all it gets is the inner TLS connection, which is.
	outer := newClient(newTransport(&tls.Config{InsecureSkipVerify: true}))
	t := &pinnedTransport{direct: newTransport(trusting(hub.Pin)), tunnel: newTransport(trusting(hub.Pin))}
	t.tunnel.Proxy = nil
	t.tunnel.DialContext = func(ctx context.Context, _, _ string) (net.Conn, error) {
		return dialWebSocket(ctx, outer, hub, message.TunnelPath)
	}
	return t
}

// pinnedTransport sends requests only over TLS connections that end at the hub. If something else terminates TLS, it tunnels through.
type pinnedTransport struct {
	direct, tunnel *http.Transport
	// proxied is set while the tunnel works.
	proxied atomic.Bool
}

// RoundTrip implements http.RoundTripper.
func (t *pinnedTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	var direct error
	if !t.proxied.Load() {
		var refused, sent atomic.Bool
		answer, err := t.direct.RoundTrip(r.WithContext(httptrace.WithClientTrace(r.Context(), &httptrace.ClientTrace{
			TLSHandshakeDone: func(_ tls.ConnectionState, err error) { refused.Store(err != nil) },
			GotConn:          func(httptrace.GotConnInfo) { sent.Store(true) },
		})))
		if !refused.Load() || sent.Load() || errors.Is(err, errOtherHub) {
			return answer, err
		}
		if direct, r = err, r.Clone(r.Context()); r.GetBody != nil {
			if r.Body, err = r.GetBody(); err != nil {
				return nil, err
			}
		}
	}
	answer, err := t.tunnel.RoundTrip(r)
	if t.proxied.Store(err == nil); err != nil && direct != nil && !errors.Is(err, errOtherHub) {
		err = fmt.Errorf("%w; if it is a reverse proxy, it must forward WebSocket upgrades to a running hub: %w", direct, err)
	}
	return answer, err
}

// dialWebSocket opens a WebSocket as a byte stream.
func dialWebSocket(ctx context.Context, client *http.Client, hub pipe.Hub, path string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	route := strings.TrimSuffix(hub.Address, "/") + path
	socket, answer, err := websocket.Dial(ctx, route, &websocket.DialOptions{HTTPClient: client})
	if err != nil && answer != nil && answer.StatusCode != http.StatusSwitchingProtocols {
		err = fmt.Errorf("%s answers %s", route, answer.Status)
	}
	if failed, is := errors.AsType[*url.Error](err); is {
		err = failed.Err
	}
	if err != nil {
		return nil, err
	}
	return stream{websocket.NetConn(context.Background(), socket, websocket.MessageBinary), socket}, nil
}

// stream is a WebSocket whose Close does not wait for a peer that may be gone.
type stream struct {
	net.Conn
	socket *websocket.Conn
}

func (s stream) Close() error {
	defer s.Conn.Close() // stops its timers
	return s.socket.CloseNow()
}

// natsDialer reaches NATS through the hub's HTTPS port. It falls back to the NATS port for a
// cluster whose hubs are down.
type natsDialer struct {
	hub pipe.Hub
	// relayed describes the last connection. nats.go makes one at a time.
	relayed atomic.Bool
}

// Dial implements nats.CustomDialer.
func (d *natsDialer) Dial(network, address string) (net.Conn, error) {
	conn, err := dialWebSocket(context.Background(), clientFor(d.hub), d.hub, message.NATSPath)
	if d.relayed.Store(err == nil); err == nil {
		return conn, nil
	}
	conn, fallback := net.DialTimeout(network, address, fallbackTimeout)
	if fallback != nil {
		return nil, fmt.Errorf("%w; on the NATS port: %w", err, fallback)
	}
	return conn, nil
}

// SkipTLSHandshake tells nats.go whether the connection is already encrypted and authenticated.
func (d *natsDialer) SkipTLSHandshake() bool { return d.relayed.Load() }
