package message

// EndpointPath is where a hub serves its Endpoint over HTTPS.
const EndpointPath = "/nats.json"

// Endpoint says where hosts reach NATS. A host asks for it when it cannot connect.
type Endpoint struct {
	URLs []string `json:"urls"`
	// Pin is the fingerprint of the server's key. It is empty for external servers, which need a certificate from a CA.
	Pin string `json:"pin,omitempty"`
}

// The WebSocket routes of a hub.
const (
	// NATSPath carries the NATS client protocol.
	NATSPath = "/nats"
	// TunnelPath carries a TLS connection to the hub's web server, so that a client can verify the hub's key behind a reverse proxy.
	TunnelPath = "/tunnel"
)
