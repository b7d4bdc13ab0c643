package message

// EndpointPath is where a hub serves its Endpoint over HTTPS.
const EndpointPath = "/nats.json"

// Endpoint says where hosts reach NATS. A host asks for it when it cannot connect.
type Endpoint struct {
	URLs []string `json:"urls"`
	// Pin is the fingerprint of the server's key. It is empty for external servers, which need a certificate from a CA.
	Pin string `json:"pin,omitempty"`
}
