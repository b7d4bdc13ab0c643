package host

import "gyrum.ai/internal/system/docker"

// Endpoints are the servers that gyrum asks on a machine by itself. The zero value has none.
type Endpoints struct {
	Docker docker.Reader
	// ResolvConf is the file that lists the name servers.
	ResolvConf string
}

// LocalEndpoints returns those of this machine.
func LocalEndpoints() Endpoints {
	return Endpoints{Docker: docker.Local(), ResolvConf: "/etc/resolv.conf"}
}
