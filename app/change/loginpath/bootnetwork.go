package loginpath

import (
	"context"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/internal/format/unitfile"
)

// bootNetwork is what the host's network managers would give the interface of a connection at boot.
type bootNetwork struct {
	device  string
	address netip.Addr
	// gateway is the present one for the client. It is invalid if the client is a neighbour.
	gateway netip.Addr
	// addresses are all that the configuration of the interface names, as its own or as gateways.
	addresses []netip.Addr
	// dynamic is set if the interface gets further addresses, as from DHCP.
	dynamic bool
}

func (n bootNetwork) names(address netip.Addr) bool { return slices.Contains(n.addresses, address) }

func (n bootNetwork) judge(before bootNetwork) Forecast {
	wasKnown := before.names(before.address) || before.dynamic
	if !wasKnown || n.device == "" { // something else sets the address, or the change has already removed it
		return Forecast{}
	}
	hadGateway := before.names(n.gateway) || before.dynamic
	switch {
	case !n.names(n.address) && !n.dynamic:
		return Forecast{Lockout: fmt.Sprintf("no enabled network service would give %s the address %s", n.device, n.address)}
	case !n.names(n.address) && before.names(before.address):
		return Forecast{Doubt: fmt.Sprintf("%s will get its address dynamically, so it may not be %s", n.device, n.address)}
	case n.gateway.IsValid() && hadGateway && !n.names(n.gateway) && !n.dynamic:
		return Forecast{Doubt: fmt.Sprintf("the configuration of %s lacks the gateway %s, which this connection uses", n.device, n.gateway)}
	}
	return Forecast{}
}

func observeBootNetwork(ctx context.Context, c Connection, device string, r route) bootNetwork {
	n := bootNetwork{device: device, address: c.Server.Addr(), gateway: r.gateway}
	if device == "" || n.address.IsLoopback() {
		return bootNetwork{}
	}
	n.addIfupdown(ctx)
	n.addNetworkd(ctx)
	if len(n.addresses) == 0 && !n.dynamic { // NetworkManager takes the interfaces that no other manager has
		n.dynamic = isEnabled(ctx, "NetworkManager.service")
	}
	return n
}

// addAddressesIn adds the addresses among the words of a text.
func (n *bootNetwork) addAddressesIn(text string) {
	for word := range strings.FieldsSeq(text) {
		word, _, _ = strings.Cut(word, "/")
		if address, err := netip.ParseAddr(word); err == nil {
			n.addresses = append(n.addresses, address)
		}
	}
}

// addIfupdown asks ifup for the commands that it would run. It lists no interface if it is missing or rejects its files.
func (n *bootNetwork) addIfupdown(ctx context.Context) {
	started := observe(ctx, "ifquery", "--list", "--allow=hotplug") // udev starts these
	automatic := observe(ctx, "ifquery", "--list")
	if automatic != "" && isEnabled(ctx, "networking.service") {
		started += automatic
	}
	for name := range strings.FieldsSeq(started) {
		if device, _, _ := strings.Cut(name, ":"); device != n.device {
			continue
		}
		commands := observe(ctx, "sh", "-c", `ifup --no-act --force "$0" 2>&1`, name)
		n.addAddressesIn(commands)
		isSLAAC := n.address.Is6() && strings.Contains(commands, "autoconf=1")
		n.dynamic = n.dynamic || isSLAAC || strings.Contains(commands, "dhclient") || strings.Contains(commands, "dhcpc")
	}
}

// addNetworkd adds the first .network file that matches the interface. netplan's files are generated anew, as at boot.
func (n *bootNetwork) addNetworkd(ctx context.Context) {
	generated, remove := generateNetplan(ctx)
	defer remove()
	byNetplan := len(filesByName([]string{generated}, "*.network")) > 0
	state := askSystemd(ctx, "is-enabled", "systemd-networkd.service")
	starts := state == "enabled" || (byNetplan && !strings.HasPrefix(state, "masked"))
	device, err := net.InterfaceByName(n.device)
	if !starts || err != nil {
		return
	}

	dirs := []string{"/etc/systemd/network", generated, "/run/systemd/network", "/usr/local/lib/systemd/network", "/lib/systemd/network"}
	for _, file := range filesByName(dirs, "*.network") {
		if strings.HasPrefix(file, "/run/systemd/network/10-netplan-") { // from the last boot or netplan apply
			continue
		}
		var network unitfile.Settings
		for _, part := range append([]string{file}, filesByName(dirs, path.Base(file)+".d/*.conf")...) {
			network = append(network, unitfile.Parse(part, []byte(readRegular(part)))...)
		}
		network = network.InEffect()
		mayMatch, isCertain := matchesDevice(network, device)
		if mayMatch {
			n.addNetworkFile(network)
		}
		if isCertain {
			return
		}
	}
}

func (n *bootNetwork) addNetworkFile(network unitfile.Settings) {
	isOn := func(key string, otherVersion string) bool {
		values := network.Values("Network", key)
		return len(values) > 0 && !slices.Contains([]string{"no", "false", "off", "0", "none", otherVersion}, values[len(values)-1])
	}
	for _, s := range network {
		if s.Key == "Address" || s.Key == "Gateway" {
			n.addAddressesIn(s.Value)
		}
	}
	if n.address.Is4() {
		n.dynamic = n.dynamic || isOn("DHCP", "ipv6")
	} else {
		n.dynamic = n.dynamic || isOn("DHCP", "ipv4") || isOn("IPv6AcceptRA", "")
	}
}

// matchesDevice returns whether the section Match selects an interface. Conditions other than its name and address perhaps hold.
func matchesDevice(network unitfile.Settings, device *net.Interface) (mayMatch, isCertain bool) {
	holds := func(value string, keys ...string) bool {
		var patterns []string
		for _, key := range keys {
			patterns = append(patterns, network.Values("Match", key)...)
		}
		list, isNegated := strings.CutPrefix(strings.ToLower(strings.Join(patterns, " ")), "!")
		isListed := slices.ContainsFunc(strings.Fields(list), func(pattern string) bool {
			matches, _ := path.Match(pattern, strings.ToLower(value)) // an invalid pattern matches nothing
			return matches
		})
		return len(patterns) == 0 || isListed != isNegated
	}
	hasConditions := slices.ContainsFunc(network, func(s unitfile.Setting) bool { return s.Section == "Match" })
	hasOthers := slices.ContainsFunc(network, func(s unitfile.Setting) bool {
		return s.Section == "Match" && s.Key != "Name" && !strings.HasSuffix(s.Key, "MACAddress")
	})
	isSelected := holds(device.Name, "Name") && holds(device.HardwareAddr.String(), "MACAddress", "PermanentMACAddress")
	mayMatch = hasConditions && isSelected
	return mayMatch, mayMatch && !hasOthers
}

// filesByName returns the files that match a pattern in some directories, sorted by name. The first directory with a name wins.
func filesByName(dirs []string, pattern string) (files []string) {
	byName := map[string]string{}
	for _, dir := range slices.Backward(dirs) {
		if dir == "" {
			continue
		}
		found, _ := filepath.Glob(filepath.Join(dir, pattern)) // an invalid pattern matches nothing
		for _, file := range found {
			byName[filepath.Base(file)] = file
		}
	}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		files = append(files, byName[name])
	}
	return files
}

// generateNetplan returns a temporary directory with the files that netplan would write for networkd, or "" if it is not installed.
// The directory is empty if netplan rejects its configuration.
func generateNetplan(ctx context.Context) (dir string, remove func()) {
	generator := netplanGenerator()
	if generator == "" {
		return "", func() {}
	}
	root, err := os.MkdirTemp("/run", "gyrum-netplan-")
	if err != nil {
		return "", func() {}
	}
	for _, parent := range []string{"/etc", "/lib"} {
		_ = os.Mkdir(root+parent, 0o700) // a new directory in /run has room for these
		_ = os.Symlink(parent+"/netplan", root+parent+"/netplan")
	}
	observe(ctx, generator, "--root-dir", root)
	return root + "/run/systemd/network", func() { _ = os.RemoveAll(root) }
}

// netplanGenerator returns the path of the program, which differs between netplan's releases, or "" if it is not installed.
func netplanGenerator() string {
	for _, generator := range []string{"/usr/libexec/netplan/generate", "/lib/netplan/generate"} {
		_, err := os.Stat(generator)
		if err == nil {
			return generator
		}
	}
	return ""
}
