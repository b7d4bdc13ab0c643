package pipe

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"sync"
	"time"
)

// Network is what gyrum-link does for gyrum.
type Network interface {
	Login(ctx context.Context, l Login) error
	Request(ctx context.Context, m Message) ([]byte, error)
	Send(m Message) error
	HTTP(ctx context.Context, r HTTP) (Reply, error)
}

// Serve answers the calls of gyrum until in ends. open gets a function that passes events on.
func Serve(ctx context.Context, in io.Reader, out io.Writer, open func(event func(Event)) Network) error {
	var mu sync.Mutex
	write := func(a answer) {
		raw, err := json.Marshal(a)
		if err != nil {
			raw, _ = json.Marshal(answer{ID: a.ID, Error: err.Error()})
		}
		mu.Lock()
		defer mu.Unlock()
		_, _ = out.Write(append(raw, '\n')) // if gyrum has ended, in has ended too
	}
	network := open(func(e Event) { write(answer{Event: &e}) })
	calls := json.NewDecoder(in)
	var running sync.WaitGroup
	defer running.Wait()
	for {
		var k call
		if err := calls.Decode(&k); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		if k.Login != nil || k.Send != nil { // these keep their order
			write(answered(ctx, network, k))
			continue
		}
		running.Go(func() { write(answered(ctx, network, k)) })
	}
}

func answered(ctx context.Context, n Network, k call) answer {
	ctx, cancel := context.WithTimeout(ctx, max(k.Timeout, time.Millisecond))
	defer cancel()
	a := answer{ID: k.ID}
	var err error
	switch {
	case k.Login != nil:
		err = n.Login(ctx, *k.Login)
	case k.Request != nil:
		a.Body, err = n.Request(ctx, *k.Request)
	case k.Send != nil:
		err = n.Send(*k.Send)
	case k.HTTP != nil:
		var r Reply
		r, err = n.HTTP(ctx, *k.HTTP)
		a.Status, a.Header, a.Body, a.Pin = r.Status, r.Header, r.Body, r.Pin
	default:
		err = errors.New("this " + Program + " is older than gyrum; install both again")
	}
	if err != nil {
		a.Error = err.Error()
	}
	return a
}
