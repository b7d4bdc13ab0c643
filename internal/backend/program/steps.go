package program

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
)

// params has the members of an action's parameters that concern programs.
type params struct {
	// Steps come from Diff. Each has the name of a template as its member change, and the chosen values.
	Steps []map[string]string `json:"steps"`
	// Commands come from Show.
	Commands []string `json:"commands"`
}

func parseParams(raw json.RawMessage) (params, error) {
	var p params
	if len(raw) == 0 {
		return p, nil
	}
	if err := json.Unmarshal(raw, &p); err != nil {
		return p, errors.New("the parameter steps must be a list of records of strings")
	}
	return p, nil
}

func (s *Set) commands(p params, v Values) ([]Command, error) {
	var all []Command
	for _, step := range p.Steps {
		t, known := s.Changes[step["change"]]
		if !known {
			return nil, fmt.Errorf("plugin.cue has no change %q", step["change"])
		}
		v.Chosen = step
		c, err := t.Fill(v)
		if err != nil {
			return nil, err
		}
		all = append(all, c)
	}
	return all, nil
}

func (s *Set) shown(p params, res *drift.Resource) ([]string, error) {
	commands, err := s.commands(p, Values{Resource: res})
	lines := []string{}
	for _, c := range commands {
		lines = append(lines, c.String())
	}
	return lines, err
}

// Show adds the commands of a decision's steps to its parameters, which the plan hash covers, and to its changes. It blocks a decision
// whose slots cannot be filled, or whose changes require what the resource does not declare.
func (s *Set) Show(res *drift.Resource, d *drift.Decision) {
	if s == nil || d == nil || len(d.Params) == 0 {
		return
	}
	if err := s.show(res, d); err != nil && d.Blocked == "" {
		d.Blocked = err.Error()
		d.Severity = drift.SeverityError
	}
}

func (s *Set) show(res *drift.Resource, d *drift.Decision) error {
	p, err := parseParams(d.Params)
	if err != nil || len(p.Steps) == 0 {
		return err
	}
	lines, err := s.shown(p, res)
	if err != nil {
		return err
	}
	var members map[string]json.RawMessage
	if err := json.Unmarshal(d.Params, &members); err != nil {
		return err
	}
	members["commands"], _ = json.Marshal(lines) // strings always encode
	d.Changes = append(d.Changes, drift.Change{What: "run", To: strings.Join(lines, "\n")})
	d.Params, err = canonical.Marshal(members)
	if err != nil || len(d.Needs) > 0 { // Diff decides again once the needs are met
		return err
	}
	return s.checkRequirements(p, res)
}

// planned has the parameters of the actions that are being applied, by the id of the resource.
type planned struct{ params sync.Map }

type plannedKey struct{}

// WithActions returns a context in which Take finds these actions.
func WithActions(ctx context.Context, actions ...drift.ApplyInput) context.Context {
	p := &planned{}
	for _, a := range actions {
		p.params.Store(a.Resource.ID, a.Action.Params)
	}
	return context.WithValue(ctx, plannedKey{}, p)
}

// Take returns the commands of the resource's action, once. They come from the plan, so an apply module has no influence on them.
func (s *Set) Take(ctx context.Context, v Values) ([]Command, error) {
	actions, applying := ctx.Value(plannedKey{}).(*planned)
	if !applying {
		return nil, errors.New("no action is being applied")
	}
	raw, found := actions.params.LoadAndDelete(v.Resource.ID)
	if !found {
		return nil, errors.New("the commands of the action have already run")
	}
	p, err := parseParams(raw.(json.RawMessage))
	if err != nil {
		return nil, err
	}
	lines, err := s.shown(p, v.Resource)
	if err != nil {
		return nil, err
	}
	if !slices.Equal(lines, p.Commands) {
		return nil, errors.New("the commands are not those that the plan showed")
	}
	if err := s.checkRequirements(p, v.Resource); err != nil {
		return nil, err
	}
	return s.commands(p, v)
}

// checkRequirements returns an error for the first step whose change requires a value that the resource does not declare.
func (s *Set) checkRequirements(p params, res *drift.Resource) error {
	declared := canonical.Members(res.Declared)
	for _, step := range p.Steps {
		requires := s.Changes[step["change"]].Requires
		for _, field := range slices.Sorted(maps.Keys(requires)) {
			want, err := canonical.Marshal(requires[field])
			if err != nil || !bytes.Equal(declared.Get(field), want) {
				return fmt.Errorf("the change %s needs %s: %v", step["change"], field, requires[field])
			}
		}
	}
	return nil
}
