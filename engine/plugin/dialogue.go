package plugin

import (
	"context"
	"crypto/sha256"
	"fmt"

	"gyrum.ai/engine/host"
)

// exchange is one capability call.
type exchange struct {
	capability     string
	request, reply []byte
}

// dialogue connects a guest to the host. Every capability call of a batch goes through ask, which can record it.
type dialogue struct {
	asker host.Querier
	// doer is nil if the guest may not write.
	doer  host.Mutator
	scope *scope
	// refusal returns the reply to a call that must not reach the host, and nil for other calls. It is nil without Restrictions.
	refusal func(capability string, request []byte) []byte
	// heard records the capability calls and their replies. It is nil if nothing is recorded.
	heard *trace
	// ahead holds capability calls that the engine has just made for this batch, in the order in which the guest will
	// make them. The guest gets these replies, and the host is not asked twice.
	ahead []exchange
	// relay is set in a process that runs a module for the engine. It forwards capability calls to the engine, which
	// checks them and asks the host.
	relay func(capability string, request []byte) ([]byte, error)
}

// ask answers one capability call. If it returns an error, the guest made an invalid call or the context is done.
func (d *dialogue) ask(ctx context.Context, capability string, request []byte) ([]byte, error) {
	if d.relay != nil {
		return d.relay(capability, request)
	}
	if err := d.scope.check(capability, request); err != nil {
		return nil, err
	}
	reply, err := d.reply(ctx, capability, request)
	if err != nil {
		return nil, err
	}
	if d.heard != nil {
		d.heard.calls = append(d.heard.calls, tracedCall{capability, request, sha256.Sum256(reply)})
	}
	return reply, nil
}

func (d *dialogue) reply(ctx context.Context, capability string, request []byte) ([]byte, error) {
	if len(d.ahead) > 0 {
		if e := d.ahead[0]; e.capability == capability && string(e.request) == string(request) {
			d.ahead = d.ahead[1:]
			return e.reply, nil
		}
		d.ahead = nil
	}
	return d.put(ctx, capability, request)
}

// put sends one capability call to the host.
func (d *dialogue) put(ctx context.Context, capability string, request []byte) ([]byte, error) {
	if d.refusal != nil {
		if reply := d.refusal(capability, request); reply != nil {
			return reply, nil
		}
	}
	var reply []byte
	var err error
	switch c := host.Find(capability); {
	case c.Side == host.Read:
		reply, err = d.asker.Ask(ctx, capability, request)
	case c.Side == host.Write && d.doer != nil:
		reply, err = d.doer.Do(ctx, capability, request)
	default:
		return nil, fmt.Errorf("it called %s, which is not there", capability)
	}
	if err != nil {
		return nil, fmt.Errorf("%s refused its request %.200q: %w", capability, request, err)
	}
	return reply, nil
}
