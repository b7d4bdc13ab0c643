// Package plugintest tests the compiled modules of a plugin for `gyrum plugin test`. It runs the plugin's golden cases in the
// sandbox of the engine, and then the conformance suite on the hosts of the cases. It needs neither a compiler
// nor a host.
package plugintest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing/fstest"
	"time"

	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine/host"
	"gyrum.ai/engine/plugin"
	"gyrum.ai/engine/plugin/conformance"
	"gyrum.ai/internal/drift"
	"gyrum.ai/plugins/corpus"
	"gyrum.ai/plugins/guest"
)

// Result is the result of the tests of one type.
type Result struct {
	Type string `json:"type"`
	// Cases is the number of golden cases. Wrong has the failures, each with its file and line.
	Cases int      `json:"cases"`
	Wrong []string `json:"wrong,omitempty"`
	// Rules are the results of the conformance suite.
	Rules []conformance.Outcome `json:"rules"`
}

// Passed reports whether all cases and all rules passed.
func (r Result) Passed() bool {
	return len(r.Wrong) == 0 && !slices.ContainsFunc(r.Rules, func(rule conformance.Outcome) bool { return !rule.Passed })
}

// MaxDuration is the time limit for all tests of one type. Normally they take seconds.
const MaxDuration = 5 * time.Minute

// Try tests one type. modules has <type>.json and both modules, and cases the *.txt files. cache is the folder for compiled
// modules; it may be empty. options are for the store of the modules. If a module cannot be loaded or does not end, Try stops
// early, and the result has one error about it.
func Try(ctx context.Context, typ string, modules, cases fs.FS, cache string, options ...plugin.StoreOption) (Result, error) {
	return try(ctx, typ, modules, cases, cache, plugin.DefaultLimits(), MaxDuration, options...)
}

func try(outer context.Context, typ string, modules, cases fs.FS, cache string, limits plugin.Limits,
	maxDuration time.Duration, options ...plugin.StoreOption) (Result, error) {
	ctx, cancel := context.WithTimeout(outer, maxDuration)
	defer cancel()
	result := Result{Type: typ, Rules: []conformance.Outcome{}}
	all, err := corpus.Load(cases)
	if err == nil && len(all) < 2 {
		err = fmt.Errorf("there are %d cases; the suite needs two, one in sync and one not", len(all))
	}
	if err == nil {
		err = unknownCapability(all)
	}
	if err != nil {
		return result, fmt.Errorf("cases of %s: %w", typ, err)
	}
	result.Cases = len(all)
	late := fmt.Sprintf("it had not finished after %v and was stopped", maxDuration)
	ended := func() bool { return ctx.Err() != nil && outer.Err() == nil }
	var stopped bool
	result.Wrong, stopped, err = playCases(ctx, typ, modules, cache, limits, all, options)
	switch {
	case ended():
		result.Wrong = append(result.Wrong, late)
		return result, nil
	case err != nil || stopped:
		return result, err
	}
	var scenes []conformance.Scene
	for i := range all {
		scenes = append(scenes, conformance.Scene{Resource: declared(guest.Encode(all[i].Declared)), Host: &all[i]})
	}
	result.Rules, err = conformance.Try(ctx, conformance.Subject{
		Modules: modules, Type: typ, Scenes: scenes, Cache: cache, Options: options,
	})
	if ended() {
		result.Rules = append(result.Rules, conformance.Outcome{Rule: "the suite terminates", Problems: []string{late}})
	}
	return result, err
}

// unknownCapability returns an error for a reply that no plugin can ask for, because its name is misspelled.
func unknownCapability(cases []corpus.Case) error {
	var known []string
	for _, c := range host.Capabilities() {
		known = append(known, c.Name)
	}
	for _, c := range cases {
		for _, key := range slices.Sorted(maps.Keys(c.Replies)) {
			if name, _, _ := strings.Cut(key, "?"); !slices.Contains(known, name) {
				return fmt.Errorf("%s:%d: %s: there is no capability %s%s", c.File, c.Line, c.Name, name, text.DidYouMean(name, known, ""))
			}
		}
	}
	return nil
}

// playCases runs the cases with the modules and returns the failures. stopped is true if a fatal error makes further cases
// useless.
func playCases(ctx context.Context, typ string, modules fs.FS, cache string, limits plugin.Limits, cases []corpus.Case,
	options []plugin.StoreOption) (wrong []string, stopped bool, err error) {
	options = append(slices.Clip(options), plugin.WithLimits(limits))
	store, err := plugin.NewStore(modules, plugin.CacheConfig{Dir: cache}, func(string) {}, options...)
	if err != nil {
		return nil, false, err
	}
	defer store.Close()
	if _, err := store.Info(typ); err != nil {
		return nil, false, err
	}
	p := &player{ctx: ctx, typ: typ}
	p.reading = store.Reading(ctx, p, plugin.AlwaysRun(), plugin.Verbatim())
	defer p.reading.Close()
	p.writing = store.Writing(ctx, p, p)
	with := corpus.Plugin{
		Observe: func(ask corpus.Ask, request []byte) ([]byte, int32) {
			p.ask = ask
			return answer(p.observe(request))
		},
		Diff: func(request []byte) ([]byte, int32) { return answer(p.diff(request)) },
		Apply: func(ask corpus.Ask, request []byte) ([]byte, int32) {
			p.ask = ask
			return answer(p.apply(request))
		},
	}
	for i, c := range cases {
		failures := corpus.Play(with, c)
		if p.fatal != "" {
			text := fmt.Sprintf("%s:%d: %s: %s", c.File, c.Line, c.Name, p.fatal)
			if rest := len(cases) - i - 1; rest > 0 {
				text += fmt.Sprintf("; the next %d cases and the suite were skipped", rest)
			} else {
				text += "; the suite was skipped"
			}
			return append(wrong, text), true, nil
		}
		for _, w := range failures {
			wrong = append(wrong, fmt.Sprintf("%s:%d: %s: %s", c.File, c.Line, c.Name, w))
		}
		if ctx.Err() != nil {
			return wrong, false, ctx.Err()
		}
	}
	return wrong, false, nil
}

// player connects the cases with the modules. It passes requests to the modules, and answers the modules with the replies of
// the case.
type player struct {
	ctx     context.Context
	typ     string
	ask     corpus.Ask
	reading *plugin.Reading
	writing *plugin.Writing
	// fatal is an error of a module that every further case would have too.
	fatal string
}

// noteFatal sets fatal if the reason is that a module cannot be loaded or does not end.
func (p *player) noteFatal(why drift.Reason) {
	if p.fatal == "" && why.Code == plugin.CodeFailed &&
		(strings.Contains(why.Text, plugin.CauseUnloadable) || strings.Contains(why.Text, plugin.CauseTime)) {
		p.fatal = why.Text
	}
}

// Ask answers a capability of the read side.
func (p *player) Ask(_ context.Context, capability string, request []byte) ([]byte, error) {
	return p.ask(capability, request), nil
}

// Do answers a capability of the write side.
func (p *player) Do(_ context.Context, capability string, request []byte) ([]byte, error) {
	return p.ask(capability, request), nil
}

func declared(view json.RawMessage) drift.Resource {
	var key struct {
		Type string `json:"type"`
		ID   string `json:"id"`
	}
	_ = json.Unmarshal(view, &key) // the sandbox refuses a record that is not an object
	return drift.Resource{Role: "r", Type: key.Type, ID: key.ID, Declared: view, View: view, Secrets: secretsOf(view)}
}

// secretsOf returns the fields that are secret references. Without them, the engine would block
// every change that has a slot for one.
func secretsOf(view json.RawMessage) map[string]drift.SecretRef {
	var fields map[string]any
	_ = json.Unmarshal(view, &fields) // only an object has fields

	secrets := map[string]drift.SecretRef{}
	for field, value := range fields {
		object, _ := value.(map[string]any)
		if ref, ok := object["secret_ref"].(string); ok {
			provider, name, _ := strings.Cut(ref, ":")
			secrets[field] = drift.SecretRef{Provider: provider, Name: name}
		}
	}
	return secrets
}

// resourceRequest is what diff and apply get for one resource.
type resourceRequest struct {
	Declared json.RawMessage
	drift.Observation
	Changing drift.Changing
	Action   drift.Action
}

// answer returns what the cases expect of a module: its output and its status. No case expects the status -1.
func answer(output map[string]any, err error) ([]byte, int32) {
	status := int32(guest.StatusAnswer)
	if err != nil {
		code := "broken"
		status = -1
		if failed, ok := errors.AsType[*plugin.ActionError](err); ok {
			code, status = failed.Code, guest.StatusError
		}
		output = map[string]any{"error": map[string]string{"code": code, "text": err.Error()}}
	}
	raw, err := json.Marshal(output)
	if err != nil {
		return answer(nil, err)
	}
	return raw, status
}

func (p *player) observe(raw []byte) (map[string]any, error) {
	var in struct{ Resources []json.RawMessage }
	if err := json.Unmarshal(raw, &in); err != nil {
		return nil, err
	}
	got, err := p.reading.Observe(p.ctx, p.typ, []drift.Resource{declared(in.Resources[0])})
	if err == nil && got[0].Unobservable != nil {
		p.noteFatal(*got[0].Unobservable)
	}
	return map[string]any{"results": got}, err
}

func (p *player) diff(raw []byte) (map[string]any, error) {
	var in struct{ Resources []resourceRequest }
	if err := json.Unmarshal(raw, &in); err != nil {
		return nil, err
	}
	r := in.Resources[0]
	got, err := p.reading.Diff(p.ctx, p.typ, []drift.DiffInput{{Resource: declared(r.Declared), Changing: r.Changing, Observation: r.Observation}})
	if err == nil && got[0] != nil {
		p.noteFatal(got[0].Reason)
	}
	return map[string]any{"results": got}, err
}

func (p *player) apply(raw []byte) (map[string]any, error) {
	var r resourceRequest
	if err := json.Unmarshal(raw, &r); err != nil {
		return nil, err
	}
	output, err := p.writing.Apply(p.ctx, declared(r.Declared), r.Observation, r.Action)
	if broken, ok := errors.AsType[*plugin.Broken](err); ok {
		p.noteFatal(drift.Reason{Code: plugin.CodeFailed, Text: broken.Error()})
	}
	return map[string]any{"output": output}, err
}

// OwnModules returns the modules of one of the catalog's own types, with the names that a store expects.
func OwnModules(folder, typ string) (fs.FS, error) {
	files := fstest.MapFS{}
	for from, to := range map[string]string{"plugin.json": ".json", "observe.wasm": ".observe.wasm", "apply.wasm": ".apply.wasm"} {
		raw, err := os.ReadFile(filepath.Join(folder, from))
		if errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("%w; build the type first: %s", err, filepath.Join(folder, "build"))
		}
		if err != nil {
			return nil, err
		}
		files[typ+to] = &fstest.MapFile{Data: raw}
	}
	return files, nil
}
