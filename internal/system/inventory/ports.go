package inventory

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/internal/format/procnet"
	"gyrum.ai/internal/util/lazy"
)

func (q *query) readPorts() {
	services := q.socketServices()
	ports := map[string]Port{}
	for _, protocol := range []procnet.Protocol{procnet.TCP, procnet.UDP} {
		sockets, err := procnet.Read(q.Root, protocol)
		q.fail(err)
		for _, s := range sockets {
			if s.Listening {
				addSocket(ports, s, services[s.Inode])
			}
		}
	}
	q.facts.Ports = ports
}

func addSocket(ports map[string]Port, s procnet.Socket, service string) {
	port := Port{Number: s.Local.Port(), Protocol: s.Protocol}
	if known, found := ports[port.Name()]; found {
		port = known
	}
	address := s.Local.Addr().Unmap()
	if !port.Public { // of several services, the one that faces the network counts
		port.Service = service
		port.Public = !address.IsLoopback()
	}
	port.Addresses = append(port.Addresses, address.String())
	slices.Sort(port.Addresses)
	port.Addresses = slices.Compact(port.Addresses)
	ports[port.Name()] = port
}

var serviceInCgroup = lazy.Regexp(`(?m)[^/]+\.service$`)

// socketServices returns the service that has each socket open, by inode. A process may exit at any time, so errors are ignored.
func (q *query) socketServices() map[string]string {
	services := map[string]string{}
	processes, _ := filepath.Glob(filepath.Join(q.Root, "/proc/[0-9]*"))
	for _, process := range processes {
		cgroups, _ := os.ReadFile(process + "/cgroup")
		service := string(serviceInCgroup().Find(cgroups))
		if service == "" {
			continue
		}
		descriptors, _ := os.ReadDir(process + "/fd")
		for _, fd := range descriptors {
			target, _ := os.Readlink(process + "/fd/" + fd.Name())
			if inode, isSocket := strings.CutPrefix(target, "socket:["); isSocket {
				services[strings.TrimSuffix(inode, "]")] = service
			}
		}
	}
	return services
}

// MayBeRandom reports whether only one of two systems has a high port, while the other has as many of its own. The kernel has probably
// assigned them all.
func MayBeRandom(name string, a, b Facts) bool {
	port, inFirst := a.Ports[name]
	other, inSecond := b.Ports[name]
	if inSecond {
		port = other
	}
	if inFirst == inSecond || !port.High() {
		return false
	}
	return countOwnHighPorts(port.Protocol, a, b) == countOwnHighPorts(port.Protocol, b, a)
}

func countOwnHighPorts(protocol procnet.Protocol, f, other Facts) int {
	count := 0
	for name, port := range f.Ports {
		_, shared := other.Ports[name]
		if port.Protocol == protocol && port.High() && !shared {
			count++
		}
	}
	return count
}
