package system

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"os"
	"strings"
	"syscall"
	"time"

	"gyrum.ai/engine/host/health"
	"gyrum.ai/internal/backend/nftables"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/confine"
	"gyrum.ai/internal/util/tool"
)

const (
	// firewallSocket is the address of gyrum-firewall.socket.
	firewallSocket  = "/run/gyrum/firewall.sock"
	firewallTimeout = 2 * time.Minute
	maxListing      = 16 << 20
	// frozenHostname is set by a long-running unit with ProtectHostname, which keeps the hostname of its start.
	frozenHostname = "GYRUM_FROZEN_HOSTNAME"
)

// firewallLister runs the queries itself if it has CAP_NET_ADMIN, and otherwise asks gyrum-firewall.socket.
type firewallLister struct{}

type firewallAnswer struct {
	Listing string
	Error   *fault.Error
}

func (firewallLister) List(ctx context.Context, q nftables.Query) (string, error) {
	if q.Kind == nftables.QueryHostname && os.Getenv(frozenHostname) == "" || q.Kind != nftables.QueryHostname && confine.ReadsFirewall() {
		return listFirewall(ctx, q)
	}
	ctx, cancel := context.WithTimeout(ctx, firewallTimeout)
	defer cancel()
	conn, err := net.DialUnix("unix", nil, &net.UnixAddr{Name: firewallSocket})
	if err != nil && q.Kind == nftables.QueryHostname {
		return "", fault.New(fault.Unavailable, "this unit does not see changes of the hostname; start gyrum-firewall.socket, which reports it")
	}
	if err != nil {
		return "", fault.New(fault.PermissionDenied, "reading the firewall requires root, with CAP_NET_ADMIN or a running gyrum-firewall.socket")
	}
	context.AfterFunc(ctx, func() { conn.Close() })
	var a firewallAnswer
	if err := errors.Join(json.NewEncoder(conn).Encode(q), json.NewDecoder(conn).Decode(&a)); err != nil {
		return "", fault.New(fault.Unavailable, "gyrum-firewall.socket did not answer: %w", err)
	}
	if a.Error != nil {
		return "", a.Error
	}
	return a.Listing, nil
}

// askListeners lists the listening sockets for the agent, whose unit forbids netlink.
func askListeners(ctx context.Context) (string, error) {
	return firewallLister{}.List(ctx, nftables.Query{Kind: nftables.QueryListeners})
}

// ServeFirewall answers one query of a process that may not read the firewall itself.
func ServeFirewall(ctx context.Context, in io.Reader, out io.Writer) error {
	var q nftables.Query
	var a firewallAnswer
	err := json.NewDecoder(io.LimitReader(in, 1024)).Decode(&q)
	if err == nil {
		a.Listing, err = listFirewall(ctx, q)
	}
	if err != nil {
		a.Error = fault.Of(err)
	}
	return json.NewEncoder(out).Encode(a)
}

func listFirewall(ctx context.Context, q nftables.Query) (string, error) {
	if q.Kind == nftables.QueryListeners {
		return health.Listing()
	}
	if q.Kind == nftables.QueryHostname {
		return os.Hostname()
	}
	if q.Argv() == nil {
		return "", fault.New(fault.Invalid, "invalid firewall query")
	}
	// nft prints times of day in the local zone, whose offset changes.
	answer, err := tool.Query{Argv: q.Argv(), Env: append(tool.Env(), "TZ=UTC"), Timeout: firewallTimeout, Limit: maxListing}.Run(ctx)
	return answer.Output, err
}

// kernelWriter implements host.KernelWriter.
type kernelWriter struct{}

func (kernelWriter) Run(ctx context.Context, input string, argv ...string) error {
	_, err := tool.Query{Argv: argv, Timeout: firewallTimeout, Stdin: strings.NewReader(input), Merged: true}.Run(ctx)
	return err
}

func (kernelWriter) Set(path, value string) error {
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	// File.Write would repeat a short write, and so hide that the kernel ignored a part of the value.
	n, err := syscall.Write(int(f.Fd()), []byte(value+"\n"))
	if err == nil && n < len(value) {
		err = fault.New(fault.Invalid, "it reads only %q", value[:n])
	}
	return err
}
