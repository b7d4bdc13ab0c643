package host_test

import (
	"context"
	"strings"
	"testing"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/host/hosttest"
	"gyrum.ai/internal/backend/jail"
	"gyrum.ai/internal/backend/program"
	"gyrum.ai/internal/drift"
)

// printedBy returns the output of a change, or its error if it fails. The resource has a secret,
// and so has another one.
func printedBy(t *testing.T, script, input string) string {
	p := &oneProgram{}
	p.set.Changes = map[string]program.Template{"set": {Run: []string{"/bin/sh", "-c", script, "sesame"}, Input: input}}
	res := drift.Resource{ID: "x_a:1", Type: "x_a", Declared: []byte(`{}`),
		Secrets: map[string]drift.SecretRef{"allow": {Provider: "file", Name: "/own"}}}
	other := drift.Resource{ID: "x_b:1", Type: "x_b", Declared: []byte(`{}`),
		Secrets: map[string]drift.SecretRef{"password": {Provider: "file", Name: "/s"}}}
	h := hosttest.NewHost()
	h.Secrets["file:/s"] = "open-sesame"
	h.Secrets["file:/own"] = "TopSecret SecondHalf"
	read, write := h.Configs()
	read.Templates = p
	write.Programs = jail.Changer{}
	w := host.NewWriter(host.NewReader(read, []drift.Resource{res, other}), write, nil)

	d := &drift.Decision{Verb: drift.Write, Params: []byte(`{"steps":[{"change":"set"}]}`)}
	p.set.Show(&res, d)
	actions := []drift.ApplyInput{{Resource: res, Action: drift.Action{Verb: d.Verb, Params: d.Params}}}
	var reply []byte
	request := func(ctx context.Context, g *host.Group, _ []drift.ApplyInput) (_ []drift.ApplyOutput, err error) {
		reply, err = g.Do(program.WithActions(ctx, actions...), "program_change", []byte(`{"id":"x_a:1"}`))
		return []drift.ApplyOutput{{}}, err
	}
	output := w.Together(t.Context(), actions, request)[0].Output
	if strings.HasSuffix(script, "exit 1") {
		return string(reply)
	}
	return string(output)
}

// The secret belongs to another resource, as when a daemon quotes its configuration.
func TestTheResultHasWhatAChangePrinted(t *testing.T) {
	for _, exit := range []string{"0", "1"} {
		got := printedBy(t, "echo refused open-$0; echo warned open-$0 >&2; exit "+exit, "")
		if !strings.Contains(got, `warned [secret]\nrefused [secret]`) {
			t.Errorf("exit status %s: %s", exit, got)
		}
	}
}

func TestTheResultHasNoPartOfAChangesSecret(t *testing.T) {
	for script, want := range map[string]string{
		"cut -c 1-7":                         "withheld",
		"cut -c 1-7 >&2":                     "withheld",
		"cut -c 1-7; exit 1":                 "with status 1",
		`read a b; echo "$a is" >&2; exit 1`: "[secret] is",
	} {
		got := printedBy(t, script, "${allow|line}\n")
		if strings.Contains(got, "TopSec") || !strings.Contains(got, want) {
			t.Errorf("%s: %s", script, got)
		}
	}
}
