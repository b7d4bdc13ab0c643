package systemdunit

import (
	"slices"
	"strings"

	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/internal/warning"
)

// defeated warns of a unit that is as declared, while other units defeat the purpose.
func (u unit) defeated() *guest.Decision {
	// A service is normally stopped between the runs of its timer.
	triggers := slices.DeleteFunc(u.UndeclaredTriggers(), func(name string) bool { return strings.HasSuffix(name, ".timer") && !disabled(u.declared) })
	switch {
	case masked(u.Unit):
	case u.hasPartDown():
		return warning.Decision("part-down", "is active, but its part "+guest.Words(u.PartsDown())+
			" does not run; declare that unit with state: started, or with state: stopped if that is intended")
	case u.state() == "stopped" && len(triggers) > 0:
		return warning.Decision("started-by-other", "is stopped, but "+guest.Words(triggers)+" is active and can start it at any time; declare that unit too")
	case disabled(u.declared) && u.PulledInBy() != "":
		return warning.Decision("started-by-other", "is not enabled, but "+u.PulledInBy()+" starts it at boot; declare masked: true, or omit enabled")
	}
	return nil
}

func (u unit) hasPartDown() bool { return u.state() == "started" && len(u.PartsDown()) > 0 }
