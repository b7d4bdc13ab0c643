package services

import (
	"slices"
	"strconv"
	"strings"
)

// noteTLS records the ports on which a statement makes a service begin with a TLS handshake.
func (w *walk) noteTLS(words []string) {
	var addresses []string
	switch strings.ToLower(words[0]) {
	case "listen", "bind":
		expectsProxyHeader := slices.Contains(words, "proxy_protocol") || slices.Contains(words, "accept-proxy")
		ssl := slices.Index(words, "ssl")
		if ssl > 0 && !expectsProxyHeader {
			addresses = words[1:ssl]
		}
	case "virtualhost":
		w.virtualHost = words[1:]
	case "sslengine":
		if strings.EqualFold(words[1], "on") {
			addresses = w.virtualHost
		}
	}

	for _, address := range addresses {
		port, err := strconv.ParseUint(address[strings.LastIndexByte(address, ':')+1:], 10, 16)
		if err == nil && !slices.Contains(w.found.TLSPorts, uint16(port)) {
			w.found.TLSPorts = append(w.found.TLSPorts, uint16(port))
		}
	}
}
