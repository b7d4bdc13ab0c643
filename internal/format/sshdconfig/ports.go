package sshdconfig

import "net"

// Ports returns the TCP ports on which sshd listens. There is at least one.
func (c *Config) Ports() (ports []string) {
	addresses := c.global["listenaddress"]
	for _, s := range addresses {
		if _, port, err := net.SplitHostPort(s.Args[0]); err == nil {
			ports = append(ports, port)
		}
	}
	if len(ports) > 0 && len(ports) == len(addresses) {
		return ports
	}
	if len(c.global["port"]) == 0 {
		return append(ports, "22")
	}
	for _, s := range c.global["port"] {
		ports = append(ports, s.Args[0])
	}
	return ports
}
