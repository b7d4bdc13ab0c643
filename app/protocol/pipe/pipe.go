// Package pipe connects gyrum with gyrum-link, the program that talks to a hub. gyrum runs as root and has no network code. gyrum-link has
// no rights on the host, keeps no files, and gets its keys over the pipe:
//
//	c, err := pipe.Start(ctx, events)                     // the program itself, for a command
//	c := pipe.New(conn, events)                           // a connection to gyrum-link.socket, for the agent
//	err = c.Login(ctx, login)                             // NATS, as a host
//	reply, err := c.Request(ctx, pipe.Message{…})
//	answer, err := c.HTTP(ctx, pipe.HTTP{…})
//
// Both sides write JSON documents, one after another.
package pipe

import "time"

// Hub says how to reach a hub.
type Hub struct {
	// Address is where its web server is, such as https://hub.example.org:8443.
	Address string `json:"address"`
	// Pin is the fingerprint of the hub's key. Without it, a certificate authority of the machine has to know the hub.
	Pin string `json:"pin,omitempty"`
}

// AnyPin accepts every hub. The answer says which one it was.
const AnyPin = "any"

// Login connects with the hub's messages as one host.
type Login struct {
	// Hub, if set, relays the connection over its HTTPS port. URLs are the fallback.
	Hub  Hub      `json:"hub,omitzero"`
	Host string   `json:"host"`
	URLs []string `json:"urls"`
	Pin  string   `json:"pin,omitempty"`
	// Credentials is what the hub has signed for the host's key, and Seed is that key.
	Credentials string `json:"credentials"`
	Seed        string `json:"seed"`
	// Subjects are the messages that the host wants to get.
	Subjects []string `json:"subjects"`
}

// Message is a message to the hub or from it.
type Message struct {
	Subject string            `json:"subject"`
	Header  map[string]string `json:"header,omitempty"`
	Body    []byte            `json:"body,omitempty"`
	// Reply is set in a message that asks for an answer, and is the subject for it.
	Reply string `json:"reply,omitempty"`
}

// The methods and statuses of HTTP that gyrum uses. The package net/http would make gyrum larger and every command slower.
const (
	Get, Post, Put = "GET", "POST", "PUT"

	StatusOK, StatusUnauthorized, StatusForbidden = 200, 401, 403
)

// HTTP is a request to the hub's web server.
type HTTP struct {
	Hub
	Method string            `json:"method"`
	Path   string            `json:"path"`
	Header map[string]string `json:"header,omitempty"`
	Body   []byte            `json:"body,omitempty"`
	// Limit is the largest size of the answer, in bytes.
	Limit int64 `json:"limit"`
}

// call is what gyrum writes. Exactly one of the pointers is set.
type call struct {
	ID      int64         `json:"id"`
	Timeout time.Duration `json:"timeout"`
	Login   *Login        `json:"login,omitempty"`
	Request *Message      `json:"request,omitempty"`
	// Send is a message without an answer.
	Send *Message `json:"send,omitempty"`
	HTTP *HTTP    `json:"http,omitempty"`
}

// answer is what gyrum-link writes. Without an id, it is an event.
type answer struct {
	ID     int64             `json:"id,omitempty"`
	Error  string            `json:"error,omitempty"`
	Status int               `json:"status,omitempty"`
	Header map[string]string `json:"header,omitempty"`
	Body   []byte            `json:"body,omitempty"`
	Pin    string            `json:"pin,omitempty"`
	Event  *Event            `json:"event,omitempty"`
}

// Event is something that happened without a call.
type Event struct {
	// Message is a message from the hub. It is nil if the connection has changed.
	Message *Message `json:"message,omitempty"`
	// Connected reports whether the hub can be reached, and Why is the reason if it cannot.
	Connected bool   `json:"connected,omitempty"`
	Why       string `json:"why,omitempty"`
}
