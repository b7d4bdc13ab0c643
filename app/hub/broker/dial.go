package broker

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/nats-io/nats-server/v2/server"
)

// ParseURLs parses a comma-separated list of NATS servers. As in nats.go, scheme and port are optional.
func ParseURLs(list string) (urls []*url.URL, err error) {
	for i, text := range strings.Fields(strings.ReplaceAll(list, ",", " ")) {
		if !strings.Contains(text, "://") {
			text = "nats://" + text
		}
		u, err := url.Parse(text)
		if err != nil || u.Hostname() == "" || !slices.Contains([]string{"nats", "tls", "ws", "wss"}, u.Scheme) {
			return nil, fmt.Errorf("entry %d is not a NATS URL such as tls://nats-1.example.org:4222", i+1)
		}
		urls = append(urls, u)
	}
	if len(urls) == 0 {
		return nil, errors.New("the list has no NATS URL")
	}
	return urls, nil
}

// Dial returns a new, unauthenticated connection to a NATS server, for a host that logs in with its own credentials.
func (b *Broker) Dial(ctx context.Context) (net.Conn, error) {
	if b.server != nil {
		return b.server.InProcessConn()
	}
	urls, failures := ParseURLs(b.config.URL)
	for _, i := range rand.Perm(len(urls)) {
		conn, err := dialServer(ctx, urls[i])
		if err == nil {
			return conn, nil
		}
		failures = errors.Join(failures, err)
	}
	return nil, failures
}

// dialServer connects to an external server. NATS starts TLS after its greeting, which the returned connection repeats.
func dialServer(ctx context.Context, u *url.URL) (_ net.Conn, err error) {
	deadline := time.Now().Add(2 * ping)
	conn, err := (&net.Dialer{Deadline: deadline}).DialContext(ctx, "tcp", net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), "4222")))
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			conn.Close()
		}
	}()
	if err := conn.SetDeadline(deadline); err != nil {
		return nil, err
	}
	greeting, err := bufio.NewReader(io.LimitReader(conn, 1<<20)).ReadBytes('\n') // nothing follows until the client speaks
	if err != nil {
		return nil, err
	}
	var info server.Info
	if err := json.Unmarshal(bytes.TrimPrefix(greeting, []byte("INFO")), &info); err != nil {
		return nil, err
	}
	if info.TLSRequired || u.Scheme == "tls" {
		secure := tls.Client(conn, &tls.Config{ServerName: u.Hostname(), MinVersion: tls.VersionTLS13})
		if err := secure.HandshakeContext(ctx); err != nil {
			return nil, err
		}
		conn = secure
	}
	return greeted{conn, io.MultiReader(bytes.NewReader(greeting), conn)}, conn.SetDeadline(time.Time{})
}

type greeted struct {
	net.Conn
	in io.Reader
}

func (g greeted) Read(p []byte) (int, error) { return g.in.Read(p) }
