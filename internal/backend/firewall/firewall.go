// Package firewall defines the fixed, read-only queries of the kernel's firewall.
package firewall

import (
	"context"

	"gyrum.ai/internal/backend/nftables"
)

// The kinds of queries.
const (
	Tables    = "tables"
	Table     = "table"
	IPTables  = "iptables"
	IP6Tables = "ip6tables"
	// Listeners asks for the listening TCP sockets, for health probes. It runs no command.
	Listeners = "listeners"
	// Hostname asks for the running hostname. It runs no command.
	Hostname = "hostname"
)

// Query asks for one listing.
type Query struct {
	Kind  string
	Table nftables.Table
}

// Argv returns the command that answers the query, or nil if the query is invalid.
func (q Query) Argv() []string {
	switch {
	case q.Kind == Tables:
		return []string{nftables.Program, "list", "tables"}
	case q.Kind == Table && q.Table.Valid():
		return []string{nftables.Program, "--stateless", "list", "table", q.Table.Family, q.Table.Name}
	case q.Kind == IPTables, q.Kind == IP6Tables:
		return []string{"/usr/sbin/" + q.Kind + "-save"}
	}
	return nil
}

// Lister answers queries.
type Lister interface {
	List(ctx context.Context, q Query) (string, error)
}
