package preview

import (
	"context"
	"maps"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"time"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/system/netlink"
	"gyrum.ai/internal/util/tool"
)

// This file copies facts from the machine's network into that of the copy. The two are never connected.

// factTime limits a program that lists or copies facts.
const factTime = 5 * time.Second

var (
	// nonlocalBind are the settings that let programs listen on addresses which the machine lacks.
	nonlocalBind = []string{"/proc/sys/net/ipv4/ip_nonlocal_bind", "/proc/sys/net/ipv6/ip_nonlocal_bind"}
	// otherBindSettings also decide where a program can listen.
	otherBindSettings = []string{"/proc/sys/net/ipv4/ip_unprivileged_port_start", "/proc/sys/net/ipv6/bindv6only", "/proc/sys/net/ipv6/conf/lo/disable_ipv6"}
)

// readNetwork returns the facts of this machine's network. It has no interfaces if this process may not list them.
func readNetwork() network {
	n := network{Settings: map[string]string{}}
	for _, name := range slices.Concat(nonlocalBind, otherBindSettings) {
		value, err := os.ReadFile(name)
		if err == nil { // a kernel without IPv6 lacks some
			n.Settings[name] = string(value)
		}
	}
	sets, err := tool.Output(context.Background(), factTime, "ipset", "list", "-terse", "-output", "save")
	if err == nil { // otherwise the machine cannot create sets either
		n.IPSets = sets
	}
	interfaces, err := net.Interfaces()
	if err != nil {
		return n
	}
	for _, i := range interfaces {
		assigned, err := i.Addrs()
		if err != nil {
			return network{}
		}
		d := device{Name: i.Name, Up: i.Flags&net.FlagUp != 0}
		for _, a := range assigned {
			prefix, err := netip.ParsePrefix(a.String())
			if err == nil {
				d.Addresses = append(d.Addresses, prefix)
			}
		}
		if !d.isOfContainer() {
			n.Interfaces = append(n.Interfaces, d)
		}
	}
	return n
}

// isOfContainer reports whether an interface only leads to a container. A machine can have hundreds, and no configuration names them.
func (d device) isOfContainer() bool {
	return strings.HasPrefix(d.Name, "veth") && !slices.ContainsFunc(d.Addresses, func(p netip.Prefix) bool { return p.Addr().IsGlobalUnicast() })
}

// seenBy returns the network that some commands ask for. Unless they ask for the machine's own addresses, they can listen on any.
func (n network) seenBy(commands []host.CommandSpec) network {
	if !slices.ContainsFunc(commands, func(c host.CommandSpec) bool { return c.LikeHost || c.OwnAddresses }) {
		n = network{}
	}
	if len(n.Interfaces) > 0 && slices.ContainsFunc(commands, func(c host.CommandSpec) bool { return c.OwnAddresses }) {
		return n
	}
	settings := map[string]string{}
	maps.Copy(settings, n.Settings)
	for _, name := range nonlocalBind {
		settings[name] = "1"
	}
	n.Settings = settings
	return n
}

// build gives the empty network of this process the facts. It must be called before enterCopy, which makes /proc read-only. A container
// may forbid each step. The commands run all the same, since most need no network.
func (n network) build() {
	for name, value := range n.Settings {
		_ = os.WriteFile(name, []byte(value), 0)
	}
	_ = netlink.Start(netlink.Loopback)
	for _, d := range n.Interfaces {
		index := d.standIn()
		for _, address := range d.Addresses {
			if netlink.Assign(index, address) != nil { // the interface may lack IPv6
				_ = netlink.Assign(netlink.Loopback, netip.PrefixFrom(address.Addr(), address.Addr().BitLen()))
			}
		}
	}
	if len(n.Interfaces) > 0 { // a service may listen on a hostname
		_ = netlink.Assign(netlink.Loopback, netip.PrefixFrom(netip.AddrFrom4(anyName), 32))
	}
	if n.IPSets != "" {
		_, _ = tool.Query{Argv: []string{"ipset", "restore"}, Stdin: strings.NewReader(n.IPSets + "\n"), Timeout: factTime}.Run(context.Background())
	}
}

// standIn creates an interface with the same name that leads nowhere, and returns its index. It uses veth, because loading the module
// dummy can add an interface to the machine itself.
func (d device) standIn() int {
	_ = netlink.AddLink(d.Name, "veth") // lo exists already
	created, err := net.InterfaceByName(d.Name)
	if err != nil {
		return netlink.Loopback
	}
	if d.Up {
		_ = netlink.Start(created.Index)
	}
	return created.Index
}
