// Package broker connects a hub with NATS. By default it runs a server in this process; with an address, the hub is an ordinary client of a
// cluster that others run:
//
//	b, err := broker.Start(broker.Config{Keys: k, Dir: stateDir, Listen: "0.0.0.0:4222"})
//	defer b.Close()
//	err = b.Revoke(hostKey)
package broker

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/nats-io/jwt/v2"
	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nkeys"

	"gyrum.ai/app/hub/keys"
	"gyrum.ai/app/protocol/message"
)

const (
	// patience is long because thousands of hosts connect at once after the hub was away.
	patience = 30 * time.Second
	// begins is how long the server may take to read what it has stored.
	begins = 5 * time.Minute
	// ping is how often the hub tests its connection. It moves to another server after two unanswered pings.
	ping = 3 * time.Second
	// revokeTimeout limits a revocation, and revokePause lets an update reach all servers before it is read back.
	revokeTimeout, revokePause = 20 * time.Second, 100 * time.Millisecond
)

// Folder is where a server in this process stores its messages, in the hub's state folder.
const Folder = "messages"

// Config configures a broker.
type Config struct {
	Keys *keys.Keys
	// URL is the address of an external cluster. It is empty for a server in this process.
	URL string
	// Dir is the folder for what the server stores, and Listen its address. Certificate is what it shows to hosts.
	Dir         string
	Listen      string
	Certificate tls.Certificate
	// MaxDisk is how many bytes the server may store.
	MaxDisk int64
	Log     server.Logger
}

// Broker is a connection to NATS.
type Broker struct {
	*nats.Conn
	config  Config
	server  *server.Server
	address string
}

// Start starts the server or connects with the cluster.
func Start(c Config) (*Broker, error) {
	b := &Broker{config: c}
	if c.URL == "" {
		if err := b.serve(); err != nil {
			return nil, err
		}
	}
	credentials, key, err := c.Keys.Hub()
	if err == nil {
		b.Conn, err = b.connect(credentials, key)
	}
	if errors.Is(err, nats.ErrAuthorization) {
		err = fmt.Errorf("%w: the servers do not know the keys in %s. Every hub needs the %s for which gyrum-hub nats-config was run", err, c.Keys.Dir(), keys.FileName)
	}
	if err == nil {
		err = b.checkVersions()
	}
	if err != nil {
		b.Close()
		return nil, fmt.Errorf("NATS: %w", err)
	}
	return b, nil
}

func (b *Broker) connect(credentials string, key nkeys.KeyPair) (*nats.Conn, error) {
	options := []nats.Option{nats.Name("gyrum-hub"), nats.UserJWT(func() (string, error) { return credentials, nil }, key.Sign),
		nats.MaxReconnects(-1), nats.Timeout(patience), nats.ReconnectWait(time.Second), nats.IgnoreAuthErrorAbort(),
		nats.ReconnectBufSize(-1)} // a write that was reported as failed must not be sent hours later
	if b.server != nil {
		return nats.Connect("", append(options, nats.InProcessServer(b.server))...)
	}
	options = append(options, nats.PingInterval(ping), nats.Timeout(2*ping))
	if !strings.HasPrefix(b.config.URL, "tls:") {
		return nats.Connect(b.config.URL, options...)
	}
	conn, err := nats.Connect(b.config.URL, append(options, nats.Secure(&tls.Config{MinVersion: tls.VersionTLS13}))...)
	// A backup connects to the embedded server of a running hub, whose certificate has no CA.
	if unknown, is := errors.AsType[*tls.CertificateVerificationError](err); is && b.verifyOwn(tls.ConnectionState{PeerCertificates: unknown.UnverifiedCertificates}) == nil {
		return nats.Connect(b.config.URL, append(options, nats.Secure(&tls.Config{MinVersion: tls.VersionTLS13, InsecureSkipVerify: true, VerifyConnection: b.verifyOwn}))...)
	}
	return conn, err
}

// verifyOwn returns an error unless the peer has the hub's own key.
func (b *Broker) verifyOwn(s tls.ConnectionState) error {
	own, err := b.config.Keys.Certificate()
	if err == nil && keys.Pin(s.PeerCertificates[0]) != keys.Pin(own.Leaf) {
		return errors.New("the server does not have this hub's key")
	}
	return err
}

// serve starts the server in this process.
func (b *Broker) serve() error {
	claims, err := b.config.Keys.Claims()
	if err != nil {
		return err
	}
	operator, err := jwt.DecodeOperatorClaims(claims.Operator)
	if err != nil {
		return err
	}
	accounts := &server.MemAccResolver{}
	for _, a := range claims.Accounts() {
		if err := accounts.Store(a.ID, a.Claims); err != nil {
			return err
		}
	}
	address, port, err := net.SplitHostPort(b.config.Listen)
	if err != nil {
		return err
	}
	number, err := strconv.Atoi(port)
	if err != nil {
		return err
	}
	if number == 0 {
		number = server.RANDOM_PORT
	}
	free, err := net.Listen("tcp", b.config.Listen) // the server itself would try it again and again
	if err != nil {
		return err
	}
	free.Close()
	o := &server.Options{
		ServerName: "gyrum-hub", Host: address, Port: number, NoSigs: true, NoLog: b.config.Log == nil, DisableJetStreamBanner: true,
		TrustedOperators: []*jwt.OperatorClaims{operator}, AccountResolver: accounts, SystemAccount: claims.System.ID,
		JetStream: true, StoreDir: filepath.Join(b.config.Dir, Folder), JetStreamMaxMemory: 256 << 20, JetStreamMaxStore: b.config.MaxDisk,
		SyncAlways: true, // an answer means that a report is on the disk
		MaxPayload: keys.MaxPayload, AuthTimeout: patience.Seconds(), TLSTimeout: patience.Seconds(), PingInterval: patience, MaxConn: 1 << 20,
	}
	if len(b.config.Certificate.Certificate) > 0 {
		o.TLS, o.TLSConfig = true, &tls.Config{Certificates: []tls.Certificate{b.config.Certificate}, MinVersion: tls.VersionTLS13}
	}
	if b.server, err = server.NewServer(o); err != nil {
		return err
	}
	if b.config.Log != nil {
		b.server.SetLogger(b.config.Log, false, false)
	}
	b.server.Start()
	if !b.server.ReadyForConnections(begins) {
		return fmt.Errorf("the NATS server failed to start on %s", b.config.Listen)
	}
	b.address = b.server.Addr().String()
	return nil
}

// Address returns where hosts reach the server in this process, without a scheme. It is empty for an external cluster.
func (b *Broker) Address() string { return b.address }

// WriteError returns the error after which the server in this process has stopped writing to a stream. It then ignores writes without an
// answer, which a client cannot tell from slowness, until it is restarted.
func (b *Broker) WriteError() error {
	if b.server == nil {
		return nil
	}
	for _, e := range b.server.Healthz(&server.HealthzOptions{Details: true}).Errors {
		if e.Type == server.HealthzErrorJetStream || e.Type == server.HealthzErrorStream && strings.Contains(e.Error, "write error") {
			return errors.New(e.Error)
		}
	}
	return nil
}

// Tell asks hosts for something. The subject says what, and which hosts.
func (b *Broker) Tell(subject string) error { return b.Publish(subject, []byte(message.FromHub)) }

// Revoke ends the connections of a host's key, and lets it connect no more.
func (b *Broker) Revoke(ctx context.Context, key string) error {
	if err := b.config.Keys.Revoke(key, time.Now()); err != nil {
		return err
	}
	if b.server == nil {
		if err := b.revokeAtCluster(ctx); err != nil {
			return fmt.Errorf("the NATS servers did not revoke the host's key: %w", err)
		}
		return nil
	}
	claims, err := b.config.Keys.Claims()
	if err != nil {
		return err
	}
	account, err := b.server.LookupAccount(claims.Members.ID)
	if err != nil {
		return err
	}
	decoded, err := jwt.DecodeAccountClaims(claims.Members.Claims)
	if err != nil {
		return err
	}
	if err := b.server.AccountResolver().Store(claims.Members.ID, claims.Members.Claims); err != nil {
		return err
	}
	b.server.UpdateAccountClaims(account, decoded)
	return nil
}

// revokeAtCluster tells external servers which keys are revoked. Another hub can do the same at this moment, so it looks whether both are known.
func (b *Broker) revokeAtCluster(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, revokeTimeout)
	defer cancel()
	conn, err := b.system()
	if err != nil {
		return err
	}
	defer conn.Close()
	for sent := ""; ; time.Sleep(revokePause) {
		claims, err := b.config.Keys.Claims()
		if err != nil {
			return err
		}
		known, err := conn.RequestWithContext(ctx, "$SYS.REQ.ACCOUNT."+claims.Members.ID+".CLAIMS.LOOKUP", nil)
		if err != nil {
			return err
		}
		if string(known.Data) == sent {
			return nil
		}
		if len(known.Data) > 0 {
			if err := b.config.Keys.Merge(string(known.Data)); err != nil {
				return err
			}
		}
		if claims, err = b.config.Keys.Claims(); err != nil {
			return err
		}
		sent = claims.Members.Claims
		if err := updateAccount(ctx, conn, sent); err != nil {
			return err
		}
	}
}

// Close closes the connection and stops the server.
func (b *Broker) Close() {
	if b.Conn != nil {
		b.Conn.Close()
	}
	if b.server != nil {
		b.server.Shutdown()
		b.server.WaitForShutdown()
	}
}
