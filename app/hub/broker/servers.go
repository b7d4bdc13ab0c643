package broker

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
)

// The oldest supported NATS server. Older ones cannot sync each write, and their consumers deliver nothing to the hub.
const minMajor, minMinor = 2, 10

// rollCall is how long Servers waits for one more server to answer.
const rollCall = time.Second

// Server describes an external NATS server.
type Server struct {
	Name, Version string
	// Lazy is set if the server acknowledges writes before they are on disk.
	Lazy bool
}

// CheckVersion returns an error if the server is too old for the hub.
func (s Server) CheckVersion() error {
	var major, minor int
	if _, err := fmt.Sscanf(s.Version, "%d.%d", &major, &minor); err != nil || major < minMajor || major == minMajor && minor < minMinor {
		return fmt.Errorf("server %s has version %s; gyrum-hub needs NATS %d.%d or newer", s.Name, s.Version, minMajor, minMinor)
	}
	return nil
}

// checkVersions returns an error if any running server of the cluster is too old.
func (b *Broker) checkVersions() error {
	if err := (Server{Name: b.ConnectedUrlRedacted(), Version: b.ConnectedServerVersion()}).CheckVersion(); err != nil || b.ConnectedClusterName() == "" {
		return err
	}
	servers, err := b.Servers(context.Background())
	for _, s := range servers {
		err = errors.Join(err, s.CheckVersion())
	}
	return err
}

// system opens a connection to the system account.
func (b *Broker) system() (*nats.Conn, error) {
	credentials, key, err := b.config.Keys.System()
	if err != nil {
		return nil, err
	}
	return b.connect(credentials, key)
}

// Servers returns the servers that answer, sorted by name.
func (b *Broker) Servers(ctx context.Context) ([]Server, error) {
	conn, err := b.system()
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	replies, err := conn.SubscribeSync(conn.NewInbox())
	if err != nil {
		return nil, err
	}
	if err := conn.PublishRequest("$SYS.REQ.SERVER.PING.JSZ", replies.Subject, nil); err != nil {
		return nil, err
	}
	var servers []Server
	for wait := patience; ; wait = rollCall {
		within, cancel := context.WithTimeout(ctx, wait)
		m, err := replies.NextMsgWithContext(within)
		cancel()
		if err != nil && len(servers) > 0 {
			slices.SortFunc(servers, func(a, b Server) int { return strings.Compare(a.Name, b.Name) })
			return servers, nil
		}
		var reply struct {
			Server server.ServerInfo
			Data   server.JSInfo
		}
		if err == nil {
			err = json.Unmarshal(m.Data, &reply)
		}
		if err != nil {
			return nil, fmt.Errorf("listing the NATS servers: %w", err)
		}
		servers = append(servers, Server{Name: reply.Server.Name, Version: reply.Server.Version, Lazy: !reply.Data.Disabled && !reply.Data.Config.SyncAlways})
	}
}

// updateAccount sends the signed claims of an account to the servers.
func updateAccount(ctx context.Context, conn *nats.Conn, claims string) error {
	m, err := conn.RequestWithContext(ctx, "$SYS.REQ.CLAIMS.UPDATE", []byte(claims))
	if err != nil {
		return err
	}
	var reply server.ServerAPIClaimUpdateResponse
	if err := json.Unmarshal(m.Data, &reply); err != nil {
		return err
	}
	if reply.Error != nil {
		return errors.New(reply.Error.Description)
	}
	return nil
}
