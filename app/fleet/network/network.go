// Package network reaches a hub: its messages over NATS, and its web server over HTTPS.
package network

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nkeys"

	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/pipe"
)

const (
	// patience is long because thousands of hosts connect at once after the hub was away.
	patience = 30 * time.Second
	// alive is how often the connection is tested while nothing is sent.
	alive = 30 * time.Second
	// firstRetry and lastRetry limit the time between two attempts to connect.
	firstRetry, lastRetry = time.Second, time.Minute
)

// Network implements pipe.Network.
type Network struct {
	event func(pipe.Event)
	// credentials are those for the next connection.
	credentials atomic.Value
	mu          sync.Mutex
	conn        *nats.Conn
	// refused has the last error that the server sent without a call, such as a message that the host may not send.
	refused atomic.Pointer[error]
}

// New returns a network without connections.
func New(event func(pipe.Event)) *Network { return &Network{event: event} }

// Login implements pipe.Network. A second call only replaces the credentials, which the next connection uses.
func (n *Network) Login(_ context.Context, l pipe.Login) error {
	n.credentials.Store(l.Credentials)
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.conn != nil {
		return nil
	}
	key, err := nkeys.FromSeed([]byte(l.Seed))
	if err != nil {
		return fmt.Errorf("the host's key: %w", err)
	}
	credentials := func() (string, error) { return n.credentials.Load().(string), nil }
	options := []nats.Option{
		nats.Name("gyrum " + l.Host), nats.UserJWT(credentials, key.Sign),
		nats.CustomInboxPrefix(message.Inbox(l.Host)), nats.Timeout(patience), nats.PingInterval(alive),
		nats.MaxReconnects(-1), nats.RetryOnFailedConnect(true), nats.IgnoreAuthErrorAbort(), nats.NoEcho(),
		nats.CustomReconnectDelay(func(attempts int) time.Duration {
			most := min(lastRetry, firstRetry<<min(attempts, 10))
			return time.Duration(rand.Int64N(int64(most)))
		}),
		nats.ConnectHandler(func(*nats.Conn) { n.event(pipe.Event{Connected: true}) }),
		nats.ReconnectHandler(func(*nats.Conn) { n.event(pipe.Event{Connected: true}) }),
		nats.DisconnectErrHandler(func(_ *nats.Conn, err error) { n.event(pipe.Event{Why: reason(err)}) }),
		nats.ReconnectErrHandler(func(_ *nats.Conn, err error) { n.event(pipe.Event{Why: reason(err)}) }),
		nats.ErrorHandler(func(_ *nats.Conn, _ *nats.Subscription, err error) { n.refused.Store(&err) }),
	}
	if strings.HasPrefix(l.URLs[0], "tls:") {
		options = append(options, nats.Secure(trusting(l.Pin)))
	}
	if l.Hub.Address != "" && !strings.HasPrefix(l.URLs[0], "ws") { // for those URLs, nats.go opens its own WebSocket
		options = append(options, nats.SetCustomDialer(&natsDialer{hub: l.Hub}), nats.SkipHostLookup())
	}
	conn, err := nats.Connect(strings.Join(l.URLs, ","), options...)
	if err != nil {
		return err
	}
	for _, subject := range l.Subjects {
		if _, err := conn.Subscribe(subject, func(m *nats.Msg) {
			n.event(pipe.Event{Message: &pipe.Message{Subject: m.Subject, Body: m.Data, Reply: m.Reply}})
		}); err != nil {
			conn.Close()
			return err
		}
	}
	n.conn = conn
	return nil
}

// Close ends the connection.
func (n *Network) Close() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.conn != nil {
		n.conn.Close()
	}
	return nil
}

func reason(err error) string {
	if err == nil || errors.Is(err, io.EOF) {
		return "the hub has closed the connection"
	}
	return err.Error()
}

var errNoLogin = errors.New("there is no connection to the hub")

// connected returns the connection if messages can be sent now. A message that waits for a connection would arrive at any time.
func (n *Network) connected() (*nats.Conn, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.conn == nil || !n.conn.IsConnected() {
		return nil, errNoLogin
	}
	n.refused.Store(nil)
	return n.conn, nil
}

// Request implements pipe.Network.
func (n *Network) Request(ctx context.Context, m pipe.Message) ([]byte, error) {
	conn, err := n.connected()
	if err != nil {
		return nil, err
	}
	reply, err := conn.RequestMsgWithContext(ctx, toNATS(m))
	if err == nil {
		return reply.Data, nil
	}
	if refused := n.refused.Load(); refused != nil { // the server does not answer a request that it refuses
		return nil, fmt.Errorf("the hub refuses it: %w", *refused)
	}
	return nil, err
}

// Send implements pipe.Network.
func (n *Network) Send(m pipe.Message) error {
	conn, err := n.connected()
	if err != nil {
		return err
	}
	return conn.PublishMsg(toNATS(m))
}

func toNATS(m pipe.Message) *nats.Msg {
	out := nats.NewMsg(m.Subject)
	out.Data = m.Body
	for name, value := range m.Header {
		out.Header.Set(name, value)
	}
	return out
}

// HTTP implements pipe.Network.
func (n *Network) HTTP(ctx context.Context, r pipe.HTTP) (pipe.Reply, error) {
	request, err := http.NewRequestWithContext(ctx, r.Method, strings.TrimSuffix(r.Address, "/")+r.Path, bytes.NewReader(r.Body))
	if err != nil {
		return pipe.Reply{}, err
	}
	for name, value := range r.Header {
		request.Header.Set(name, value)
	}
	client := clientFor(r.Hub)
	answer, err := client.Do(request)
	if err != nil {
		return pipe.Reply{}, err
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(io.LimitReader(answer.Body, r.Limit+1))
	if int64(len(body)) > r.Limit {
		err = fmt.Errorf("%s: the answer is larger than %d bytes", r.Path, r.Limit)
	}
	header := map[string]string{}
	for name := range answer.Header {
		header[name] = answer.Header.Get(name)
	}
	return pipe.Reply{Status: answer.StatusCode, Header: header, Body: body, Pin: Pin(answer.TLS.PeerCertificates[0])}, err
}

// trusting returns a configuration that accepts only the hub with this key. Without a pin, certificate authorities decide.
func trusting(pin string) *tls.Config {
	c := &tls.Config{MinVersion: tls.VersionTLS13}
	if pin == "" {
		return c
	}
	c.InsecureSkipVerify = true // the key is compared instead of the certificate
	c.VerifyConnection = func(s tls.ConnectionState) error {
		if peer := s.PeerCertificates[0]; Pin(peer) != pin && peer.Subject.CommonName != message.HubName {
			return errNotHub
		}
		if got := Pin(s.PeerCertificates[0]); got != pin && pin != pipe.AnyPin {
			return fmt.Errorf("%w: its key is %s, and %s was expected", errOtherHub, got, pin)
		}
		return nil
	}
	// The hub keeps a certificate with its own key for hosts, whatever certificate it shows to browsers.
	c.ServerName = message.HubName
	return c
}

// Pin returns the fingerprint of a certificate's key.
func Pin(c *x509.Certificate) string {
	sum := sha256.Sum256(c.RawSubjectPublicKeyInfo)
	return base64.RawURLEncoding.EncodeToString(sum[:])
}
