// Package ports reads on which ports a machine accepts connections.
package ports

import (
	"slices"
	"strconv"

	"gyrum.ai/internal/format/procnet"
)

// TCP returns this machine's TCP sockets, as far as they can be read.
func TCP() []procnet.Socket {
	sockets, _ := procnet.Read("/", procnet.TCP) // a sandbox may hide the tables
	return sockets
}

// Listening returns the ports on which TCP sockets listen, as "tcp 443". If only is not nil, it leaves out the sockets whose inodes are
// not in it.
func Listening(sockets []procnet.Socket, only map[string]bool) []string {
	var found []int
	for _, s := range sockets {
		wanted := only == nil || only[s.Inode]
		if s.Listening && wanted {
			found = append(found, int(s.Local.Port()))
		}
	}
	slices.Sort(found)
	var names []string
	for _, p := range slices.Compact(found) {
		names = append(names, "tcp "+strconv.Itoa(p))
	}
	return names
}
