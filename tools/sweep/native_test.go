package sweep

import (
	"context"
	"encoding/json"
	"fmt"
	"io/fs"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/plugin"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"

	"gyrum.ai/plugins"
	"gyrum.ai/plugins/command"
	"gyrum.ai/plugins/corpus"
	"gyrum.ai/plugins/directory"
	"gyrum.ai/plugins/env"
	"gyrum.ai/plugins/file"
	"gyrum.ai/plugins/group"
	"gyrum.ai/plugins/line"
	pkg "gyrum.ai/plugins/package"
	"gyrum.ai/plugins/symlink"
	systemdunit "gyrum.ai/plugins/systemd_unit"
	"gyrum.ai/plugins/user"
)

// natives are all types as Go functions in this process. They have the same code as the modules, but they need no
// sandbox, which would take too long for thousands of runs.
var natives = map[string]corpus.Plugin{
	"command":      corpus.Native(corpus.Logic{Observe: command.Observe, Diff: command.Diff, Apply: command.Apply}),
	"directory":    corpus.Native(corpus.Logic{Observe: directory.Observe, Diff: directory.Diff, Apply: directory.Apply}),
	"env":          corpus.Native(corpus.Logic{Observe: env.Observe, Diff: env.Diff, Apply: env.Apply}),
	"file":         corpus.Native(corpus.Logic{Observe: file.Observe, Diff: file.Diff, Apply: file.Apply}),
	"group":        corpus.Native(corpus.Logic{Observe: group.Observe, Diff: group.Diff, Apply: group.Apply}),
	"line":         corpus.Native(corpus.Logic{Observe: line.Observe, Diff: line.Diff, Apply: line.Apply}),
	"symlink":      corpus.Native(corpus.Logic{Observe: symlink.Observe, Diff: symlink.Diff, Apply: symlink.Apply}),
	"user":         corpus.Native(corpus.Logic{Observe: user.Observe, Diff: user.Diff, Apply: user.Apply}),
	"package":      corpus.Native(corpus.Logic{Observe: pkg.Observe, Diff: pkg.Diff, Apply: pkg.Apply}),
	"systemd_unit": corpus.Native(corpus.Logic{Observe: systemdunit.Observe, Diff: systemdunit.Diff, Apply: systemdunit.Apply}),
}

// observer implements plan.Observer with native plugins.
type observer struct{ asker host.Querier }

func (observer) Warm(...string) {}

func (o observer) ask(ctx context.Context) corpus.Ask {
	return func(capability string, request []byte) []byte {
		reply, err := o.asker.Ask(ctx, capability, request)
		if err != nil {
			panic(fmt.Sprintf("%s %s: %v", capability, request, err))
		}
		return reply
	}
}

func (o observer) Observe(ctx context.Context, typ string, rs []drift.Resource) ([]drift.Observation, error) {
	views := make([]json.RawMessage, len(rs))
	for i, r := range rs {
		views[i] = r.View
	}
	var answer struct{ Results []drift.Observation }
	err := call(map[string]any{"resources": views}, &answer, func(request []byte) ([]byte, int32) {
		return natives[typ].Observe(o.ask(ctx), request)
	})
	return answer.Results, err
}

func (o observer) Diff(_ context.Context, typ string, in []drift.DiffInput) ([]*drift.Decision, error) {
	var asked []any
	for _, d := range in {
		asked = append(asked, map[string]any{"declared": d.Resource.View, "observed": d.Observation.Observed, "facts": d.Observation.Facts,
			"changing": d.Changing})
	}
	var answer struct{ Results []*drift.Decision }
	err := call(map[string]any{"resources": asked}, &answer, natives[typ].Diff)
	return answer.Results, err
}

// executor implements apply.Executor with native plugins.
type executor struct {
	observer
	*host.Writer
}

func (h executor) Apply(ctx context.Context, actions []drift.ApplyInput) []drift.ApplyOutput {
	return h.Together(ctx, actions, request)
}

// request is the host.Request of the native plugins.
func request(ctx context.Context, g *host.Group, actions []drift.ApplyInput) ([]drift.ApplyOutput, error) {
	ask := func(capability string, request []byte) []byte {
		answer := g.Ask
		if host.Find(capability).Side == host.Write {
			answer = g.Do
		}
		reply, err := answer(ctx, capability, request)
		if err != nil {
			panic(err) // a plugin of the program never sends an invalid request
		}
		return reply
	}
	out := make([]drift.ApplyOutput, len(actions))
	for i, a := range actions {
		var answer struct{ Output json.RawMessage }
		out[i].Err = call(map[string]any{"declared": a.Resource.View, "observed": a.Observation.Observed, "facts": a.Observation.Facts, "action": a.Action},
			&answer, func(request []byte) ([]byte, int32) { return natives[a.Resource.Type].Apply(ask, request) })
		out[i].Output = answer.Output
	}
	return out, nil
}

// call sends one request to a plugin and decodes the answer.
func call(request, answer any, phase func([]byte) ([]byte, int32)) error {
	raw, err := canonical.Marshal(request)
	if err != nil {
		return err
	}
	output, status := phase(raw)
	if status != 0 {
		var failure struct{ Error struct{ Code, Text string } }
		if err := json.Unmarshal(output, &failure); err != nil {
			return err
		}
		return fmt.Errorf("%s: %s", failure.Error.Code, failure.Error.Text)
	}
	if len(output) == 0 {
		return nil
	}
	return json.Unmarshal(output, answer)
}

// types returns all types with the traits from their plugin.cue.
func types() []drift.Type {
	var all []drift.Type
	for typ := range natives {
		raw, err := fs.ReadFile(plugins.Modules(), typ+".json")
		if err != nil {
			panic(err)
		}
		manifest, err := plugin.ParseManifest(raw)
		if err != nil {
			panic(err)
		}
		all = append(all, drift.Type{Name: typ, Observe: "sha256:" + typ, Apply: "sha256:" + typ, Traits: manifest.Traits})
	}
	return all
}
