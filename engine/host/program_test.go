package host_test

import (
	"context"
	"strings"
	"testing"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/host/hosttest"
	"gyrum.ai/internal/backend/program"
	"gyrum.ai/internal/drift"
)

// oneProgram has the templates of every type, and returns one result for each query.
type oneProgram struct {
	set    program.Set
	result program.Result
	ran    []program.Command
}

func (p *oneProgram) Of(string) *program.Set { return &p.set }

func (p *oneProgram) Query(_ context.Context, c program.Command, _ string) (program.Result, error) {
	p.ran = append(p.ran, c)
	return p.result, nil
}

func TestAPluginLearnsOnlyWhetherACredentialMatches(t *testing.T) {
	const password = "open-sesame"
	set := program.Set{Queries: map[string]program.Template{
		"match":    {Run: []string{"/bin/a"}, Match: "${password|line};"},
		"input":    {Run: []string{"/bin/a"}, Input: "${password|line}"},
		"plain":    {Run: []string{"/bin/a"}},
		"argument": {Run: []string{"/bin/a", "${password|line}"}},
	}}
	var resources []drift.Resource
	for _, id := range []string{"x_a:1", "x_a:2"} {
		resources = append(resources, drift.Resource{ID: id, Type: "x_a", Declared: []byte(`{}`),
			Secrets: map[string]drift.SecretRef{"password": {Provider: "file", Name: "/s"}}})
	}
	for name, c := range map[string]struct {
		query  string
		result program.Result
		// matches has the reply for each resource: true, false or error.
		matches   string
		processes int
	}{
		"one process compares all":       {"match", program.Result{Output: "0\n1\n", Message: password}, "false true", 1},
		"the program prints the secret":  {"match", program.Result{Output: password + "\n" + password}, "error error", 1},
		"the program omits an answer":    {"match", program.Result{Output: "1\n"}, "error error", 1},
		"the program fails":              {"match", program.Result{Output: "1\n1\n", Exit: 1, Message: password}, "error error", 1},
		"a plain query wants the secret": {"input", program.Result{Output: password}, "error error", 0},
		"the program prints too much":    {"plain", program.Result{Output: strings.Repeat("x", 300_000)}, "error error", 1},
		"an argument wants the secret":   {"argument", program.Result{}, "error error", 0},
	} {
		p := &oneProgram{set: set, result: c.result}
		p.result.State = program.Answered
		h := hosttest.NewHost()
		h.Secrets["file:/s"] = password
		config, _ := h.Configs()
		config.Templates = p
		config.Programs = p
		reader := host.NewReader(config, resources)
		var matches []string
		for _, res := range resources {
			reply, err := reader.Ask(t.Context(), "program_query", []byte(`{"id":"`+res.ID+`","query":"`+c.query+`"}`))
			text := string(reply)
			if err != nil {
				text = err.Error()
			}
			if strings.Contains(text, password) {
				t.Errorf("%s: the plugin gets %s", name, text)
			}
			switch {
			case strings.Contains(text, `"matches":true`):
				matches = append(matches, "true")
			case strings.Contains(text, `"matches":false`):
				matches = append(matches, "false")
			default:
				matches = append(matches, "error")
			}
		}
		if got := strings.Join(matches, " "); got != c.matches || len(p.ran) != c.processes {
			t.Errorf("%s: %s from %d processes, want %s from %d", name, got, len(p.ran), c.matches, c.processes)
		}
	}
}
