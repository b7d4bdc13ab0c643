package confine

// Extra is a set of Linux capabilities, by their bits, that some queries need besides reading files.
type Extra uint32

const netAdmin, netRaw = 1 << 12, 1 << 13

// Firewall permits reading the firewall. The kernel has no capability for reading only, and legacy iptables uses a raw socket.
const Firewall Extra = netAdmin | netRaw

// SetUser permits connecting to a server as another user, for peer authentication.
const SetUser Extra = 1 << 7

// AnySocket permits connecting to a Unix socket whatever its mode is. Connecting needs write permission.
const AnySocket Extra = 1 << 1
