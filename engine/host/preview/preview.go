// Package preview runs commands as if changes had already been made to this machine. It serves commands that validate
// configuration files, such as `nginx -t`: most of them can judge only the whole configuration, with every file in its
// place.
//
// The commands see the machine's real files with the changes on top. Whatever they write stays in memory and is gone
// when they end. They reach no network and no running service, and see no other process. A network of their own has every address and
// every name of a machine that a configuration can mention.
//
//	outcomes, err := preview.Run(ctx,
//		[]host.PathChange{{Path: "/etc/nginx/conf.d/shop.conf", Kind: fsys.KindFile, Content: text, Mode: 0o644}},
//		[]host.CommandSpec{{Argv: []string{"nginx", "-t"}, Env: env, Timeout: time.Minute}})
//
// The package knows no resources. A program that uses it must call Serve first in its main function.
package preview

import (
	"gyrum.ai/engine/host"
	"gyrum.ai/engine/host/fsys"
	"net/netip"
)

// order is what Run sends to the process that makes the copy.
type order struct {
	Changes  []host.PathChange
	Commands []host.CommandSpec
	// Addresses are the only IPv4 addresses of the copy. Without any, it has all.
	Addresses []netip.Addr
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
