// Package backup writes everything that a hub remembers into one file, while the hub runs, and puts it back:
//
//	err := backup.Write(ctx, conn, keys, file)
//	keys, err := backup.Keys(file)              // first, because the server needs them to start
//	err = backup.Restore(ctx, conn, file, replicas)
//
// The file is a tar archive with the keys and, for each stream, its settings and a snapshot as NATS makes it. So messages keep their numbers,
// and with them the addresses in tickets.
package backup

import (
	"archive/tar"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"gyrum.ai/app/hub/keys"
)

const (
	keysName = "keys.json"
	// settings and data end the names of the two files of a stream.
	settings = ".json"
	data     = ".data"
	// chunk is how many bytes the server sends at once, and patience how long one may take.
	chunk    = 128 << 10
	patience = time.Minute
	// propagation is how long a subscription may take to reach all servers. NATS abandons an idle restore after this time.
	propagation = 5 * time.Second
	// restoreFailed is the error of a server that cannot use a snapshot.
	restoreFailed jetstream.ErrorCode = 10062
)

// snapshot is the answer to a request for a snapshot, and the request for a restore.
type snapshot struct {
	Error  *jetstream.APIError `json:"error,omitempty"`
	Config json.RawMessage     `json:"config"`
	State  json.RawMessage     `json:"state"`
	// Deliver is where the server takes the parts of a restore.
	Deliver string `json:"deliver_subject,omitempty"`
}

// Write writes a backup of all streams.
func Write(ctx context.Context, conn *nats.Conn, keys []byte, to io.Writer) error {
	js, err := jetstream.New(conn)
	if err != nil {
		return err
	}
	out := tar.NewWriter(to)
	add := func(name string, content []byte) error {
		if err := out.WriteHeader(&tar.Header{Name: name, Mode: 0o600, Size: int64(len(content))}); err != nil {
			return err
		}
		_, err := out.Write(content)
		return err
	}
	if err := add(keysName, keys); err != nil {
		return err
	}
	names := js.StreamNames(ctx)
	for name := range names.Name() {
		temp, err := os.CreateTemp("", "gyrum-backup-*")
		if err != nil {
			return err
		}
		about, err := take(ctx, conn, name, temp)
		if err == nil {
			err = add(name+settings, about)
		}
		if err == nil {
			err = addFile(out, name+data, temp)
		}
		if err := errors.Join(err, temp.Close(), os.Remove(temp.Name())); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return errors.Join(names.Err(), out.Close())
}

func addFile(out *tar.Writer, name string, from *os.File) error {
	size, err := from.Seek(0, io.SeekCurrent)
	if err != nil {
		return err
	}
	if _, err := from.Seek(0, io.SeekStart); err != nil {
		return err
	}
	if err := out.WriteHeader(&tar.Header{Name: name, Mode: 0o600, Size: size}); err != nil {
		return err
	}
	_, err = io.Copy(out, from)
	return err
}

// take writes a snapshot of a stream into a file, and returns the stream's settings and state.
func take(ctx context.Context, conn *nats.Conn, name string, to io.Writer) ([]byte, error) {
	inbox := conn.NewInbox()
	parts, err := conn.SubscribeSync(inbox)
	if err != nil {
		return nil, err
	}
	defer func() { _ = parts.Unsubscribe() }() // the connection may be closed
	request, _ := json.Marshal(map[string]any{"deliver_subject": inbox, "chunk_size": chunk, "no_consumers": true})
	answer, err := send(ctx, conn, "$JS.API.STREAM.SNAPSHOT."+name, request)
	if err != nil {
		return nil, err
	}
	var about snapshot
	if err := json.Unmarshal(answer.Data, &about); err != nil {
		return nil, err
	}
	if about.Error != nil {
		return nil, about.Error
	}
	for {
		within, cancel := context.WithTimeout(ctx, patience)
		part, err := parts.NextMsgWithContext(within)
		cancel()
		if err != nil {
			return nil, err
		}
		if len(part.Data) == 0 { // the end, with a reason if there was an error
			if status := part.Header.Get("Status"); status != "" && status != "204" {
				return nil, fmt.Errorf("%s %s", status, part.Header.Get("Description"))
			}
			return json.Marshal(about)
		}
		if _, err := to.Write(part.Data); err != nil {
			return nil, err
		}
		if part.Reply != "" {
			if err := part.Respond(nil); err != nil {
				return nil, err
			}
		}
	}
}

// Keys returns the keys of the hub that made a backup.
func Keys(from io.Reader) ([]byte, error) {
	in := tar.NewReader(from)
	head, err := in.Next()
	if err != nil || head.Name != keysName {
		return nil, errors.New("this is not a hub backup")
	}
	raw, err := io.ReadAll(in)
	if err != nil {
		return nil, err
	}
	return raw, keys.CheckFormat(raw)
}

// Restore puts all streams back, each with this number of replicas. None of them may exist. If it fails, it deletes those that it has
// restored, so that it can be repeated.
func Restore(ctx context.Context, conn *nats.Conn, from io.Reader, replicas int) (err error) {
	js, err := jetstream.New(conn)
	if err != nil {
		return err
	}
	var restored []string
	defer func() {
		if err != nil {
			for _, name := range restored {
				err = errors.Join(err, js.DeleteStream(context.WithoutCancel(ctx), name))
			}
		}
	}()
	in := tar.NewReader(from)
	var about []byte
	for {
		head, err := in.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if head.Name == keysName {
			continue
		}
		if strings.HasSuffix(head.Name, settings) {
			if about, err = restoreRequest(in, replicas); err != nil {
				return fmt.Errorf("%s: %w", head.Name, err)
			}
			continue
		}
		name := strings.TrimSuffix(head.Name, data)
		if err := put(ctx, conn, name, about, in); err != nil {
			if failed, is := errors.AsType[*jetstream.APIError](err); is && failed.ErrorCode == restoreFailed {
				err = fmt.Errorf("%w; the backup may be damaged, or come from a newer NATS than %s", err, conn.ConnectedServerVersion())
			}
			return fmt.Errorf("%s: %w", name, err)
		}
		restored = append(restored, name)
	}
}

// restoreRequest returns the saved settings and state of a stream with another number of replicas.
func restoreRequest(saved io.Reader, replicas int) (request []byte, err error) {
	var about snapshot
	if err := json.NewDecoder(saved).Decode(&about); err != nil {
		return nil, err
	}
	var config map[string]json.RawMessage // keeps the fields that this client does not know
	if err := json.Unmarshal(about.Config, &config); err != nil || config == nil {
		return nil, errors.New("the settings of the stream are damaged")
	}
	config["num_replicas"] = json.RawMessage(strconv.Itoa(replicas))
	if about.Config, err = json.Marshal(config); err != nil {
		return nil, err
	}
	return json.Marshal(about)
}

func put(ctx context.Context, conn *nats.Conn, name string, about []byte, from io.Reader) error {
	answer, err := send(ctx, conn, "$JS.API.STREAM.RESTORE."+name, about)
	if err != nil {
		return err
	}
	var to snapshot
	if err := json.Unmarshal(answer.Data, &to); err != nil {
		return err
	}
	if to.Error != nil {
		return to.Error
	}
	buffer := make([]byte, chunk)
	for {
		n, err := io.ReadFull(from, buffer)
		if n == 0 {
			break
		}
		answer, failed := send(ctx, conn, to.Deliver, buffer[:n])
		if failed == nil && len(answer.Data) > 0 {
			failed = refused(answer.Data)
		}
		if failed != nil {
			return failed
		}
		if err != nil { // the last part was shorter
			break
		}
	}
	end, err := conn.RequestWithContext(ctx, to.Deliver, nil)
	if err != nil {
		return err
	}
	return refused(end.Data)
}

// send sends a request, and repeats it while nobody listens. In a cluster, the subject for a restore can reach the client before the
// subscription reaches the client's server.
func send(ctx context.Context, conn *nats.Conn, subject string, body []byte) (*nats.Msg, error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for end := time.Now().Add(propagation); ; time.Sleep(50 * time.Millisecond) {
		answer, err := conn.RequestWithContext(ctx, subject, body)
		if !errors.Is(err, nats.ErrNoResponders) || time.Now().After(end) {
			return answer, err
		}
	}
}

func refused(answer []byte) error {
	var a snapshot
	if err := json.Unmarshal(answer, &a); err != nil || a.Error == nil {
		return err
	}
	return a.Error
}
