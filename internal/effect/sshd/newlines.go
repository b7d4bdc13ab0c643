package sshd

import (
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/sshdconfig"
	"gyrum.ai/internal/manifest/declares"
)

// PlaceOf returns a function that finds the offset at which a resource's new line or block belongs
// in one of sshd's files. It returns nil if the usual rules hold.
func (srv *Server) PlaceOf(res *drift.Resource) func(text []byte) int {
	p := declares.Path(res)
	if !strings.HasPrefix(path.Base(p), "sshd_config") && !strings.HasPrefix(p, sshdDropIns) {
		return nil
	}

	line, keyword := sshdconfig.FirstDirective(res.Text("line") + res.Text("block"))
	switch {
	case keyword == "" || keyword == "match" || !srv.isMeantForAll(res, line):
		return nil
	case keyword == "include" && strings.Contains(line, "sshd_config.d/*"):
		return sshdconfig.StartOfSettings // drop-ins are meant to win, as in Debian's file
	}
	return sshdconfig.EndOfGlobalSettings
}

// isMeantForAll reports whether nothing in the catalog puts a line of a resource into a
// Match block.
func (srv *Server) isMeantForAll(res *drift.Resource, line string) bool {
	isPlaced := !declares.Part(res) || res.Text("after") != "" || res.Text("before") != ""
	return !isPlaced && !isIndented(line) && !srv.followsMatch(res)
}

func isIndented(line string) bool { return strings.IndexAny(line, " \t") == 0 }

// followsMatch reports whether a role declares a Match block line by line without indenting it, and
// a resource is one of those lines. For all users, such a line could end every login.
func (srv *Server) followsMatch(res *drift.Resource) bool {
	all := srv.host.Resources()
	at := slices.IndexFunc(all, func(other *drift.Resource) bool { return other.ID == res.ID })
	for _, earlier := range slices.Backward(all[:max(0, at)]) {
		if earlier.Role != res.Role || declares.Absent(earlier) || declares.Path(earlier) != declares.Path(res) {
			continue
		}
		line, keyword := sshdconfig.FirstDirective(earlier.Text("line"))
		if keyword == "match" || isIndented(line) {
			return keyword == "match"
		}
	}
	return false
}
