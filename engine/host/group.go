package host

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"runtime"
	"slices"
	"sync"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/fault"
)

// Group collects the effects that the actions of a group ask for, so that the writer can perform them together: one apt
// transaction for all packages, one sync for all files, one wait for all units.
//
// The rules:
//
//   - A module gets its reply before the effect has happened. What comes of the effect, its output and its error, enters the
//     outcome of its action. So a handler must check everything that it can before it passes the effect on.
//   - A capability takes part if the handler in its row is made by joint. Such a handler adds its effect to the group of the
//     request, and does nothing after that.
//   - Other effects happen at once, after everything that was asked for before them.
//   - perform gets the changes of a group in the order of the plan. It can do several of them in one go, as long as it sets the
//     output and the error of each. The changes of one resource stay in their order, and stop at the first that fails.
//   - A Group is used by one goroutine. Several groups can exist at the same time.
type Group struct {
	w *Writer
	// changes are the effects that were asked for and have not begun.
	changes []*change
	// ended are those that were performed.
	ended []*change
	// atOnce reports that an effect happened before its module had answered.
	atOnce bool
	// first performs what was asked for before this group. It is nil for a group that is not a part of another one.
	first func()
}

// change is an effect that was asked for.
type change struct {
	Effect
	// batch names the changes with which it can be made together.
	batch string
	// file is set for a change of the file system, and pkg for a change of a package.
	file *fileChange
	pkg  *PackageChange

	// output and err are what came of it. The output is nil if there is nothing to report.
	output any
	err    error
	// note is something to know about a change that succeeded.
	note string
}

type groupKey struct{}

// notesKey has the group that collects the notes of an effect which happens at once.
type notesKey struct{}

// groupOf returns the group that a request belongs to. Every request of a joint capability has one.
func groupOf(ctx context.Context) *Group { return ctx.Value(groupKey{}).(*Group) }

func (g *Group) add(batch string, c *change) { c.batch, g.changes = batch, append(g.changes, c) }

// Do performs a capability of the write side for an action of the group. It implements Mutator.
func (g *Group) Do(ctx context.Context, capability string, request []byte) ([]byte, error) {
	if Find(capability).Handler.joint {
		return g.w.Do(context.WithValue(ctx, groupKey{}, g), capability, request)
	}
	g.perform(ctx)
	g.atOnce = true
	return g.w.Do(context.WithValue(ctx, notesKey{}, g), capability, request)
}

// Ask answers a capability of the read side for an action of the group. The answer shows what was asked for before. Ask
// implements Querier.
func (g *Group) Ask(ctx context.Context, capability string, request []byte) ([]byte, error) {
	g.perform(ctx)
	return g.w.r.Ask(ctx, capability, request)
}

// Request has the module of one resource type ask a group for the effects of some actions. It returns the module's answer
// for each action, in the order of the actions. An error means that the module failed and none of its answers counts.
type Request func(ctx context.Context, g *Group, actions []drift.ApplyInput) ([]drift.ApplyOutput, error)

// Together performs the actions of a group. They are of one kind and do not need each other. It returns the outcome of
// each action, in the order of the actions.
func (w *Writer) Together(ctx context.Context, actions []drift.ApplyInput, request Request) []drift.ApplyOutput {
	// As for a command, the change is recorded before, so that a kill loses nothing, and after, for a unit that started meanwhile.
	followed := w.followedActions(actions)
	if len(followed) == 0 {
		return w.together(ctx, actions, request)
	}
	outputs := make([]drift.ApplyOutput, len(actions))
	err := liveWriter{Writer: w}.LogInputs(followed...)
	if err == nil {
		outputs = w.together(ctx, actions, request)
		err = liveWriter{Writer: w}.LogInputs(followed...)
	}
	for i := range outputs {
		if outputs[i].Err == nil {
			outputs[i].Err = err
		}
	}
	return outputs
}

func (w *Writer) together(ctx context.Context, actions []drift.ApplyInput, request Request) []drift.ApplyOutput {
	g := &Group{w: w}
	outputs := make([]drift.ApplyOutput, 0, len(actions))
	for first := 0; first < len(actions); {
		end := first + 1
		for end < len(actions) && actions[end].Resource.Type == actions[first].Resource.Type {
			end++
		}
		outputs = append(outputs, g.requestAll(ctx, actions[first:end], request)...)
		first = end
	}
	g.perform(ctx)
	if len(actions) == 1 { // every effect is the action's
		settle(g.ended, &outputs[0])
		return outputs
	}
	ended := map[string][]*change{}
	for _, c := range g.ended {
		ended[c.Resource] = append(ended[c.Resource], c)
	}
	for i, a := range actions {
		settle(ended[a.Resource.ID], &outputs[i])
	}
	return outputs
}

// share is how many actions are worth another goroutine.
const share = 150

// requestAll is request for any number of actions. Many of them are shared out to the processors, each with an instance of the module.
func (g *Group) requestAll(ctx context.Context, actions []drift.ApplyInput, request Request) (outputs []drift.ApplyOutput) {
	if len(actions) < 2*share {
		return g.request(ctx, actions, request)
	}
	parts := slices.Collect(slices.Chunk(actions, max(share, 1+(len(actions)-1)/runtime.GOMAXPROCS(0))))
	groups, answers := make([]*Group, len(parts)), make([][]drift.ApplyOutput, len(parts))
	var running sync.WaitGroup
	first := sync.OnceFunc(func() { g.perform(ctx) })
	for i, part := range parts {
		groups[i] = &Group{w: g.w, first: first}
		running.Go(func() { answers[i] = groups[i].request(ctx, part, request) })
	}
	running.Wait()
	for _, one := range groups {
		g.changes, g.ended = append(g.changes, one.changes...), append(g.ended, one.ended...)
	}
	return slices.Concat(answers...)
}

// request has a module ask for the effects of some actions. If the module fails, its requests are dropped, and it is asked
// for each action alone, so that one action does not take the others down. What has already happened is not asked for again.
func (g *Group) request(ctx context.Context, actions []drift.ApplyInput, request Request) []drift.ApplyOutput {
	before, ended := len(g.changes), len(g.ended)
	g.atOnce = false
	outputs, err := request(ctx, g, actions)
	if err == nil {
		return outputs
	}
	outputs = nil
	if again := !g.atOnce && len(g.ended) == ended; len(actions) == 1 || !again {
		g.changes = g.changes[:min(before, len(g.changes))]
		for range actions {
			outputs = append(outputs, drift.ApplyOutput{Err: err})
		}
		return outputs
	}
	g.changes = g.changes[:before]
	for i := range actions {
		outputs = append(outputs, g.request(ctx, actions[i:i+1], request)...)
	}
	return outputs
}

// perform does everything that was asked for so far.
func (g *Group) perform(ctx context.Context) {
	if g.first != nil {
		g.first()
	}
	changes := g.changes
	if len(changes) == 0 {
		return
	}
	g.changes = nil
	g.w.r.CloseFolders() // an effect may replace directories that are cached
	defer g.w.r.CloseFolders()
	for first := 0; first < len(changes); {
		end := first + 1
		for end < len(changes) && changes[end].batch == changes[first].batch {
			end++
		}
		switch part := changes[first:end]; part[0].batch {
		case drift.BatchFiles:
			g.w.changeFiles(ctx, part)
		case drift.BatchPackages:
			g.w.changePackages(ctx, part)
		case drift.BatchUnits:
			g.w.changeUnits(ctx, part)
		}
		first = end
	}
	for _, c := range changes {
		c.err = g.w.r.concealed(c.err)
	}
	g.ended = append(g.ended, changes...)
}

// settle adds the results of an action's effects to its outcome.
func settle(ended []*change, out *drift.ApplyOutput) {
	for _, c := range ended {
		if c.output != nil {
			if raw, err := encode(c.output, nil); err == nil {
				out.Output = json.RawMessage(raw)
			}
		}
		if c.err != nil {
			out.Err = errors.Join(out.Err, fault.Of(c.err))
		}
		out.Note = cmp.Or(c.note, out.Note)
	}
}
