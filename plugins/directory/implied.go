package directory

import (
	"strings"

	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/internal/place"
)

// implied decides about a directory that parents or create_home asks for. It only has to exist, and may be a symlink. The host chooses
// the ids of a new one.
func implied(p place.Place) *guest.Decision {
	home := p.Declared.GetText("implied") == "home"
	kind, owner := "parent", "owned like "+p.Path()[:max(1, strings.LastIndexByte(p.Path(), '/'))]
	params := guest.Record("mode", "0755")
	if user := p.Declared.GetText("owner"); home {
		kind, owner, params = "home", "owned by "+user, guest.Record("mode", "0700", "owner", user)
	}
	switch {
	case !home && (p.Stat.Exists() || p.Stat.BadParent().Path() != ""):
		return nil // the resource below it reports what is in the way
	case home && p.Path() == "/nonexistent": // the catalog refuses it as a declared home
		d := p.Missing(params)
		d.Blocked = "/nonexistent must not exist, because system accounts share it; give the user " +
			p.Declared.GetText("owner") + " another home, or leave create_home out"
		return d
	case !p.Stat.Exists():
		d := p.Missing(params)
		d.Changes = append(append([]guest.Change{{What: "create", To: kind + " directory"}}, guest.Set(params, "mode")...), guest.Change{To: owner})
		return d
	case p.Stat.Kind() == place.Directory, p.Stat.Kind() == place.Symlink && p.Stat.Refused() == "":
		return nil
	}
	d := p.InTheWay("write", params, place.Directory)
	if p.Stat.Refused() != "" {
		d.Blocked = p.Stat.Refused()
	}
	return d
}
