package pipe

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"sync"
	"time"

	"gyrum.ai/internal/system/own"
)

// Program is the file name of the program that talks to hubs.
const Program = "gyrum-link"

// patience is how long an answer may take if the context has no deadline.
const patience = 30 * time.Second

// Client is gyrum's end of the pipe. It is safe for concurrent use.
type Client struct {
	conn   io.ReadWriteCloser
	events func(Event)

	mu     sync.Mutex
	write  sync.Mutex
	last   int64
	waits  map[int64]chan answer
	broken error
}

// New returns a client for a connection. events is called with what happens without a call, one after another. It may be nil.
func New(conn io.ReadWriteCloser, events func(Event)) *Client {
	c := &Client{conn: conn, events: events, waits: map[int64]chan answer{}}
	go c.read()
	return c
}

func (c *Client) read() {
	in := json.NewDecoder(c.conn)
	for {
		var a answer
		if err := in.Decode(&a); err != nil {
			if errors.Is(err, io.EOF) {
				err = errors.New(Program + " has ended")
			}
			c.mu.Lock()
			c.broken = err
			for _, wait := range c.waits {
				close(wait)
			}
			c.waits = map[int64]chan answer{}
			c.mu.Unlock()
			if c.events != nil {
				c.events(Event{Why: err.Error()})
			}
			return
		}
		if a.Event != nil {
			if c.events != nil {
				c.events(*a.Event)
			}
			continue
		}
		c.mu.Lock()
		wait := c.waits[a.ID]
		delete(c.waits, a.ID)
		c.mu.Unlock()
		if wait != nil {
			wait <- a
		}
	}
}

// Close ends the connection.
func (c *Client) Close() error { return c.conn.Close() }

// Login connects with a hub's messages, or renews the credentials of the connection.
func (c *Client) Login(ctx context.Context, l Login) error {
	_, err := c.call(ctx, call{Login: &l})
	return err
}

// Request sends a message and returns the answer to it.
func (c *Client) Request(ctx context.Context, m Message) ([]byte, error) {
	a, err := c.call(ctx, call{Request: &m})
	return a.Body, err
}

// Send sends a message and does not wait for an answer.
func (c *Client) Send(ctx context.Context, m Message) error {
	_, err := c.call(ctx, call{Send: &m})
	return err
}

// Reply is the answer of a web server.
type Reply struct {
	Status int
	Header map[string]string
	Body   []byte
	// Pin is the fingerprint of the hub's key.
	Pin string
}

// HTTP sends a request to a hub's web server.
func (c *Client) HTTP(ctx context.Context, r HTTP) (Reply, error) {
	a, err := c.call(ctx, call{HTTP: &r})
	return Reply{a.Status, a.Header, a.Body, a.Pin}, err
}

func (c *Client) call(ctx context.Context, k call) (answer, error) {
	k.Timeout = patience
	if end, ok := ctx.Deadline(); ok {
		k.Timeout = time.Until(end)
	}
	wait := make(chan answer, 1)
	c.mu.Lock()
	if c.broken != nil {
		c.mu.Unlock()
		return answer{}, c.broken
	}
	c.last++
	k.ID = c.last
	c.waits[k.ID] = wait
	c.mu.Unlock()
	raw, err := json.Marshal(k)
	if err != nil {
		return answer{}, err
	}
	c.write.Lock()
	_, err = c.conn.Write(append(raw, '\n'))
	c.write.Unlock()
	if err != nil {
		return answer{}, fmt.Errorf("%s: %w", Program, err)
	}
	select {
	case a, ok := <-wait:
		if !ok {
			return answer{}, c.broken
		}
		if a.Error != "" {
			return a, errors.New(a.Error)
		}
		return a, nil
	case <-ctx.Done():
		c.mu.Lock()
		delete(c.waits, k.ID)
		c.mu.Unlock()
		return answer{}, context.Cause(ctx)
	}
}

// Start starts gyrum-link for one command. It ends with the client.
func Start(ctx context.Context, events func(Event)) (*Client, error) {
	name, err := own.Program(Program)
	if err != nil {
		return nil, fmt.Errorf("%w; install gyrum again", err)
	}
	cmd := exec.CommandContext(ctx, name)
	cmd.Stderr = os.Stderr
	in, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	return New(&process{in, out, cmd}, events), nil
}

type process struct {
	io.WriteCloser
	io.Reader
	cmd *exec.Cmd
}

func (p *process) Close() error {
	p.WriteCloser.Close() // then the program ends
	return p.cmd.Wait()
}
