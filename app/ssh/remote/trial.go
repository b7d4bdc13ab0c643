package remote

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"

	"gyrum.ai/app/change"
	"gyrum.ai/internal/util/tool"
)

// RelayArgument is the first argument with which the program must call Relay. The path of a socket follows.
const RelayArgument = "relay-ssh-trial"

// ErrNoTrial marks an error because of which a trial login did not take place.
var ErrNoTrial = errors.New("the login could not be tested against sshd's new configuration")

// Trial logs in with the user's ssh to an sshd that the host starts with its present configuration files, and runs gyrum through
// sudo there. That login travels through the open connection.
func (c *Client) Trial(ctx context.Context, t *Target) error {
	dir, err := os.MkdirTemp("", "gyrum-ssh-")
	if err != nil {
		return fmt.Errorf("%w: %w", ErrNoTrial, err)
	}
	defer os.RemoveAll(dir)
	socket := filepath.Join(dir, "trial")
	listener, err := net.Listen("unix", socket)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrNoTrial, err)
	}

	proxy := strings.Join([]string{tool.ShellQuote(c.Programs.Self), RelayArgument, tool.ShellQuote(socket)}, " ")
	inner := &Target{Destination: t.Destination, Progress: func(string) {}, NewConnection: true,
		interactive: t.interactive, singleAttempt: true, proxy: strings.ReplaceAll(proxy, "%", "%%")}
	carried := make(chan error)
	go func() { carried <- c.carryTrials(ctx, t, listener) }()
	_, failed := c.Call(ctx, inner, Request{Kind: Ping})
	listener.Close()
	if err := <-carried; err != nil && failed != nil {
		return fmt.Errorf("%w: %w", ErrNoTrial, err)
	}
	return failed
}

// carryTrials connects each ssh that calls to a new sshd, until the listener is closed. A login that has to ask a question calls twice.
func (c *Client) carryTrials(ctx context.Context, t *Target, listener net.Listener) error {
	defer listener.Close()
	for {
		conn, err := listener.Accept()
		if err != nil {
			return nil
		}
		reply, err := c.Call(ctx, t, Request{Kind: Trial, Keep: true, tunnel: conn})
		conn.Close()
		if err != nil {
			return err
		}
		if reply.Stderr != "" {
			return errors.New(reply.Stderr)
		}
	}
}

// Relay is the ProxyCommand of a trial login. It returns when the controller closes the socket.
func Relay(socket string, in io.Reader, out io.Writer) error {
	conn, err := net.Dial("unix", socket)
	if err != nil {
		return err
	}
	go func() {
		_, _ = io.Copy(conn, in) // ssh reports why it ended
		conn.Close()
	}()
	_, _ = io.Copy(out, conn)
	return nil
}

// tunnelEvent is a message about the connection of a trial.
type tunnelEvent struct {
	Opened bool   `json:",omitempty"`
	Data   []byte `json:",omitempty"`
	Closed bool   `json:",omitempty"`
}

// handle is the controller's end of the tunnel. conn leads to its ssh, and host to the server.
func (e *tunnelEvent) handle(conn net.Conn, host io.Writer) {
	switch {
	case e.Opened:
		go sendFrames(host, conn)
	case e.Closed:
		conn.Close()
	default:
		_, _ = conn.Write(e.Data) // if ssh has ended, sendFrames notices
	}
}

// sendFrames copies data in pieces, each after its length. An empty piece ends them.
func sendFrames(to io.Writer, from io.Reader) {
	frame := make([]byte, 2+32<<10)
	for {
		size, _ := from.Read(frame[2:]) // nothing is read from a connection that has ended
		binary.BigEndian.PutUint16(frame, uint16(size))
		if _, err := to.Write(frame[:2+size]); err != nil || size == 0 {
			return
		}
	}
}

// receiveFrames copies the data of sendFrames. It reads all pieces even if they cannot be written, because other input follows.
func receiveFrames(to io.Writer, from io.Reader) error {
	for {
		var size uint16
		if err := binary.Read(from, binary.BigEndian, &size); err != nil || size == 0 {
			return err
		}
		piece := make([]byte, size)
		if _, err := io.ReadFull(from, piece); err != nil {
			return err
		}
		_, _ = to.Write(piece)
	}
}

// serveTrial is the host's end of the tunnel.
func (s *Server) serveTrial() (*Reply, error) {
	conn, err := change.StartTrial(s.StateDir)
	if err != nil {
		return Failure(err), nil
	}
	defer conn.Close()
	if err := s.send(message{Tunnel: &tunnelEvent{Opened: true}}); err != nil {
		return nil, err
	}

	sent := make(chan error)
	go func() { sent <- s.sendTunnelData(conn) }()
	err = receiveFrames(conn, s.in)
	conn.Close()
	return &Reply{}, errors.Join(err, <-sent)
}

func (s *Server) sendTunnelData(from io.Reader) error {
	piece := make([]byte, 32<<10)
	for {
		size, _ := from.Read(piece) // nothing is read from a connection that has ended
		err := s.send(message{Tunnel: &tunnelEvent{Data: piece[:size], Closed: size == 0}})
		if err != nil || size == 0 {
			return err
		}
	}
}
