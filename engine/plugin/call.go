package plugin

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/tetratelabs/wazero/api"
)

// call is the state of one request to a guest. The functions that the guest imports work on it.
type call struct {
	request []byte
	// talk answers capability calls. It is nil if the guest may not call any capability.
	talk   *dialogue
	budget *budget
	wasi   *wasi
	watch  *stopwatch

	answer   []byte
	answered bool
	reply    []byte
	replied  bool
	// fault is the reason why the host side stopped the guest. It is nil if the host side did not stop it.
	fault error
}

type callKey struct{}

// errTrap unwinds the guest. The reason is in call.fault.
var errTrap = errors.New("the guest was stopped")

// trap stops the guest and records the reason.
func (c *call) trap(err error) {
	c.fault = err
	panic(errTrap)
}

var errBounds = errors.New("points outside its memory")

func (c *call) input(m api.Module, ptr uint32) { c.write(m, "input", ptr, c.request) }

// write copies content into the guest's memory. function is the name of the imported function that the guest called.
func (c *call) write(m api.Module, function string, ptr uint32, content []byte) {
	if err := c.budget.move(len(content)); err != nil {
		c.trap(err)
	}
	if !m.Memory().Write(ptr, content) {
		c.trap(fmt.Errorf("%s(%#x) of %d bytes %w", function, ptr, len(content), errBounds))
	}
}

func (c *call) output(m api.Module, ptr, size uint32) {
	if int64(size) > c.budget.Bytes {
		c.trap(fmt.Errorf("its answer of %d bytes is over its budget", size))
	}
	view, ok := m.Memory().Read(ptr, size)
	if !ok {
		c.trap(fmt.Errorf("output(%#x, %d) %w", ptr, size, errBounds))
	}
	if err := c.budget.move(len(view)); err != nil {
		c.trap(err)
	}
	c.answer, c.answered = slices.Clone(view), true
}

func (c *call) take(m api.Module, ptr uint32) {
	if !c.replied {
		c.trap(errors.New("it took a reply before it asked anything"))
	}
	c.write(m, "take", ptr, c.reply)
}

func (c *call) ask(m api.Module, capability string, ptr, size uint32) uint32 {
	if int64(size) > int64(c.budget.Message) {
		c.trap(fmt.Errorf("its request to %s has %d bytes; at most %d are allowed", capability, size, c.budget.Message))
	}
	view, ok := m.Memory().Read(ptr, size)
	if !ok {
		c.trap(fmt.Errorf("its request to %s at %#x of %d bytes %w", capability, ptr, size, errBounds))
	}
	reply, err := c.consult(capability, slices.Clone(view)) // a trace keeps the request, and the guest's memory changes
	if err != nil {
		c.trap(err)
	}
	c.reply, c.replied = reply, true
	return uint32(len(reply))
}

// consult sends a capability call of the guest to the host. The call counts towards the budget, but not towards the
// guest's time. An error stops the guest.
func (c *call) consult(capability string, request []byte) ([]byte, error) {
	if c.talk == nil {
		return nil, fmt.Errorf("it called %s where a plugin may ask nothing", capability)
	}
	if err := c.budget.call(len(request)); err != nil {
		return nil, err
	}
	c.watch.pause()
	reply, err := c.talk.ask(c.watch.outer, capability, request)
	c.watch.resume()
	if err == nil && len(reply) > c.budget.Message {
		err = fmt.Errorf("the reply to %s has %d bytes; at most %d are passed", capability, len(reply), c.budget.Message)
	}
	return reply, err
}

// stopwatch measures how long a guest computes and cancels its context when the time limit is reached.
type stopwatch struct {
	// outer is the caller's context. The host side uses it for capability calls.
	outer context.Context
	// inner is the guest's context.
	inner  context.Context
	cancel context.CancelFunc
	timer  *time.Timer
	left   time.Duration
	since  time.Time
	spent  atomic.Bool
}

func startWatch(ctx context.Context, limit time.Duration) *stopwatch {
	w := &stopwatch{outer: ctx, left: limit, since: time.Now()}
	w.inner, w.cancel = context.WithCancel(ctx)
	w.timer = time.AfterFunc(limit, func() {
		w.spent.Store(true)
		w.cancel()
	})
	return w
}

func (w *stopwatch) pause() {
	w.timer.Stop()
	w.left -= time.Since(w.since)
}

func (w *stopwatch) resume() {
	w.since = time.Now()
	w.timer.Reset(max(w.left, 0))
}

// stop stops the stopwatch and returns the time that the guest used.
func (w *stopwatch) stop(limit time.Duration) time.Duration {
	w.pause()
	w.cancel()
	return limit - w.left
}
