package nftables

import "context"

// This file defines the fixed, read-only queries of the kernel's firewall.

// The kinds of queries.
const (
	QueryTables    = "tables"
	QueryTable     = "table"
	QueryIPTables  = "iptables"
	QueryIP6Tables = "ip6tables"
	// QueryListeners asks for the listening TCP sockets, for health probes. It runs no command.
	QueryListeners = "listeners"
	// QueryHostname asks for the running hostname. It runs no command.
	QueryHostname = "hostname"
)

// Query asks for one listing.
type Query struct {
	Kind  string
	Table Table
}

// Argv returns the command that answers the query, or nil if the query is invalid.
func (q Query) Argv() []string {
	switch {
	case q.Kind == QueryTables:
		return []string{Program, "list", "tables"}
	case q.Kind == QueryTable && q.Table.Valid():
		return []string{Program, "--stateless", "list", "table", q.Table.Family, q.Table.Name}
	case q.Kind == QueryIPTables, q.Kind == QueryIP6Tables:
		return []string{"/usr/sbin/" + q.Kind + "-save"}
	}
	return nil
}

// Lister answers queries.
type Lister interface {
	List(ctx context.Context, q Query) (string, error)
}
