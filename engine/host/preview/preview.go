// Package preview runs commands as if changes had already been made to this machine. It serves commands that validate
// configuration files, such as `nginx -t`: most of them can judge only the whole configuration, with every file in its
// place.
//
// The commands see the machine's real files with the changes on top. Whatever they write stays in memory and is gone
// when they end. They reach no network and no running service, and see no other process. What they need to know of the machine is
// copied in: its interfaces, addresses and ipsets, and the accounts of its directory services. Every hostname has an address.
//
//	outcomes, err := preview.Run(ctx,
//		[]host.PathChange{{Path: "/etc/nginx/conf.d/shop.conf", Kind: fsys.KindFile, Content: text, Mode: 0o644}},
//		[]host.CommandSpec{{Argv: []string{"nginx", "-t"}, Env: env, Timeout: time.Minute}})
//
// The package knows no resources. A program that uses it must call Serve first in its main function.
package preview

import (
	"net/netip"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/system/fsys"
)

// order is what Run sends to the process that makes the copy. Further orders have only Commands and Accounts, and use the same copy.
type order struct {
	Changes  []host.PathChange
	Commands []host.CommandSpec
	Network  network
	// Accounts has the lines to append to the account files, by the path of the file.
	Accounts map[string]string
}

// network is what a copy's own network gets from the machine's.
type network struct {
	Interfaces []device
	// Settings are the contents of files in /proc/sys, by their paths.
	Settings map[string]string
	// IPSets has the commands for ipset restore that create the sets, without their members.
	IPSets string
}

// device is a network interface.
type device struct {
	Name      string
	Up        bool
	Addresses []netip.Prefix
}

// answer is what that process returns. One of the fields is set.
type answer struct {
	Outcomes   []host.CommandOutcome
	NotAllowed string
	Failed     string
}

// processName is the first argument of that process. The command ps shows this name.
const processName = "gyrum-preview"

func valid(c host.PathChange) bool {
	switch c.Kind {
	case "", fsys.KindFile, fsys.KindDirectory, fsys.KindSymlink:
		return len(c.Path) > 1 && c.Path[0] == '/'
	}
	return false
}
