package prune

import (
	"maps"
	"path"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/livestate"
	"gyrum.ai/internal/system/ports"
)

// sockets is ports.Local, or a Machine that answers in its place.
type sockets interface {
	Listeners() map[string]string
	SocketsOf(unit string) map[string]bool
}

func (p *Pruner) sockets() sockets {
	if model, ok := p.Machine.(sockets); ok {
		return model
	}
	return ports.Local{}
}

// switched is what an apply has seen of a pruned service at its stop, or of a later one at its start.
type switched struct {
	addresses map[string]bool   // that it has closed or opened
	others    map[string]string // the host's listeners while it ran
	pullsIn   []string          // units
	// wasAtWork is set if it did something that has ended with its stop, unlike a finished job.
	wasAtWork bool
}

// WatchAddresses precedes a group of actions, and its result follows them.
func (p *Pruner) WatchAddresses(actions []drift.ApplyInput) (after func()) {
	first := &actions[0].Resource
	isStop := first.Pruned != "" && actions[0].Action.Verb == drift.Stop
	isNewProject := len(p.State.switched) > 0 && livestate.IsProject(first)
	if !isStop && !isNewProject {
		return func() {}
	}

	own := map[string]map[string]bool{}
	isOwned := map[string]bool{}
	for _, a := range actions {
		_, name := a.Resource.Owned()
		own[a.Resource.ID] = p.sockets().SocketsOf(strings.Replace(name, ".socket", ".service", 1))
		maps.Copy(isOwned, own[a.Resource.ID])
	}
	with := p.sockets().Listeners()

	return func() {
		without := p.sockets().Listeners()
		if !isStop {
			with, without = without, with
		}
		for _, a := range actions {
			_, name := a.Resource.Owned()
			seen := switched{addresses: map[string]bool{}, others: with, pullsIn: p.Applied.StartedBy(name)}
			seen.wasAtWork = drift.IsRunning(a.Observation.Observed) && !p.isFinishedJob(name)
			indirect := map[string]bool{} // those of Docker, systemd, or a unit that requires this one
			for inode, address := range with {
				switch {
				case without[inode] != "":
				case own[a.Resource.ID][inode]:
					seen.addresses[address] = true
				case !isOwned[inode] && path.Ext(name) != ".timer":
					indirect[address] = true
				}
			}
			if len(seen.addresses) == 0 {
				seen.addresses = indirect
			}
			p.State.switched[a.Resource.ID] = seen
		}
	}
}

// isFinishedJob reports whether a unit is a command, such as an import, that a start would repeat.
// One with ExecStop, such as a firewall, keeps something in effect. Its file must still exist.
func (p *Pruner) isFinishedJob(name string) bool {
	units := livestate.PresentUnits(files.Own(p.Machine.Reading().FS))
	settings, _ := units.Find(name).Settings() // an unreadable unit cannot return
	return settings.Last("Service", "Type") == "oneshot" && settings.Last("Service", "ExecStop") == ""
}

// isTaken reports whether one of some listeners has taken an address of a stopped service.
func (s switched) isTaken(listeners map[string]string) bool {
	for inode, address := range listeners {
		if s.addresses[address] && s.others[inode] == "" {
			return true
		}
	}
	return false
}

// listenersOf returns the listeners of a new unit or project, and whether it works without any.
func (p *Pruner) listenersOf(it drift.Item) (listeners map[string]string, isWorker bool) {
	name := unitOf(it)
	own := p.sockets().SocketsOf(name)
	listeners = p.sockets().Listeners()
	maps.DeleteFunc(listeners, func(inode, address string) bool {
		return !own[inode] && !p.State.switched[it.Resource.ID].addresses[address]
	})
	mayWork := name == "" || path.Ext(name) == ".timer" || path.Ext(name) == ".service" && own != nil
	return listeners, mayWork && len(listeners) == 0
}
