package host

import (
	"context"
	"crypto/sha256"
	"fmt"
	"strings"
	"sync"
	"unicode/utf8"

	"gyrum.ai/internal/backend/program"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/secret"
)

var programCapabilities = []Capability{
	{
		Name: "program_query", Side: Read, Live: true, Keys: []string{"id"}, DependsOn: []string{"*"}, Handler: ask((*Reader).programQuery),
		Doc: "runs one of the queries in plugin.cue, with the resource's fields in its slots; the kernel keeps it from writing",
	},
	{
		Name: "program_change", Side: Write, Keys: []string{"id"}, Handler: do((*Writer).programChange),
		Doc: "runs the commands that the plan shows for the resource, in order, until one fails",
	},
}

// maxQueryOutput is how much of a query a plugin can receive. The query of a list may print more.
const maxQueryOutput = 256 << 10

type programRequest struct {
	ID    string `json:"id"`
	Query string `json:"query"`
}

// answerReply is how a query ended.
type answerReply struct {
	// State is answered, missing if the program is not installed, or stopped if nothing listens on the query's socket.
	State string `json:"state"`
	// Exit is the exit status of the program.
	Exit int `json:"exit"`
	// Output is what the program printed. It is empty for a query with match.
	Output string `json:"output"`
	// Message is the end of the program's standard error if it failed. It is empty for a query with match.
	Message string `json:"message"`
	// Matches reports whether a query with match found the declared credential.
	Matches bool `json:"matches"`
}

// answers caches the results of queries by the digest of the command, so resources whose commands are equal share one process.
type answers struct{ byCommand sync.Map }

func (a *answers) forget() { a.byCommand.Clear() }

func (r *Reader) runQuery(ctx context.Context, c program.Command, socket string) (program.Result, error) {
	if r.cfg.Programs == nil {
		return program.Result{}, fault.New(fault.Unavailable, "this host cannot run programs")
	}
	login := program.LoginAt(socket)
	c.Env = r.Passwords.Env(ctx, login)
	key := sha256.Sum256(fmt.Appendf(nil, "%q %q %q %q", c.Argv, c.Input, c.Env, socket))
	run, _ := r.answers.byCommand.LoadOrStore(key, sync.OnceValues(func() (program.Result, error) {
		result, err := r.cfg.Programs.Query(ctx, c, socket)
		return r.Passwords.Explain(ctx, login, result), err
	}))
	return run.(func() (program.Result, error))()
}

// templatesOf returns a resource and the templates of its type.
func (r *Reader) templatesOf(id string) (*drift.Resource, *program.Set, error) {
	res, err := r.resource(id)
	if err != nil {
		return nil, nil, err
	}
	var set *program.Set
	if r.cfg.Templates != nil {
		set = r.cfg.Templates.Of(res.Type)
	}
	if set == nil {
		return nil, nil, misusef("the plugin.cue of %s has no programs", res.Type)
	}
	return res, set, nil
}

// peersOf returns the resources that have the type of res, including res.
func peersOf(res *drift.Resource, all []*drift.Resource) (peers []*drift.Resource) {
	for _, other := range all {
		if other.Type == res.Type {
			peers = append(peers, other)
		}
	}
	return peers
}

// valuesWithSecrets returns the values for a command that is going to run.
func (r *Reader) valuesWithSecrets(ctx context.Context, res *drift.Resource) program.Values {
	return program.Values{Resource: res, Secret: func(ref drift.SecretRef) (string, error) {
		value, err := r.withheld.Credential(ctx, ref)
		if err == nil && value.Variable() == "" {
			err = fault.New(fault.SecretUnresolved, "the secret %s is empty", ref)
		}
		return value.Variable(), err
	}}
}

func (r *Reader) programQuery(ctx context.Context, q programRequest) (answerReply, error) {
	res, set, err := r.templatesOf(q.ID)
	if err != nil {
		return answerReply{}, err
	}
	t, known := set.Queries[q.Query]
	if !known {
		return answerReply{}, misusef("the plugin.cue of %s has no query %q", res.Type, q.Query)
	}
	// The plugin may see the output of this part, so it never gets a secret.
	public := program.Values{Resource: res, Peers: peersOf(res, r.ordered), Secret: func(drift.SecretRef) (string, error) {
		return "", misusef("the query %s has a secret outside match", q.Query)
	}}
	c, err := t.Fill(public)
	if err != nil {
		return answerReply{}, err
	}
	if t.Verifier != "" && r.withheld.AnyOf(res) {
		return r.matchWithheld(ctx, t, c, public)
	}
	if t.Match != "" {
		return r.matchCredential(ctx, res, t, c)
	}
	result, err := r.runQuery(ctx, c, t.Socket)
	if len(result.Output) > maxQueryOutput {
		return answerReply{}, fault.New(fault.Invalid, "%s printed more than %d KiB", c.Argv[0], maxQueryOutput>>10)
	}
	if err == nil && !utf8.ValidString(result.Output) {
		err = fault.New(fault.Invalid, "the output of %s is not UTF-8", c.Argv[0])
	}
	reply := answerReply{State: result.State, Exit: result.Exit, Output: result.Output}
	if result.Exit != 0 || result.State == program.Missing {
		reply.Message = result.Message
	}
	return reply, err
}

// matchCredential compares the credentials of all resources of a type in one process, and returns the result for one of them. Nothing
// that the program printed leaves this function.
func (r *Reader) matchCredential(ctx context.Context, res *drift.Resource, t program.Template, c program.Command) (answerReply, error) {
	own, count := 0, 0
	for _, other := range peersOf(res, r.ordered) {
		err := t.AppendMatch(&c, r.valuesWithSecrets(ctx, other))
		if other == res {
			if err != nil {
				return answerReply{}, err
			}
			own = count
		}
		if err == nil {
			count++
		}
	}
	result, err := r.runQuery(ctx, c, t.Socket)
	if err != nil || result.State != program.Answered {
		return answerReply{State: result.State}, err
	}
	lines := strings.Fields(result.Output)
	if result.Exit != 0 || len(lines) != count || lines[own] != "0" && lines[own] != "1" {
		return answerReply{}, fault.New(fault.Failed, "%s did not compare the credential (exit status %d)", c.Argv[0], result.Exit)
	}
	return answerReply{State: result.State, Matches: lines[own] == "1"}, nil
}

// matchWithheld is matchCredential for a secret that a scheduled check lacks. Such a check takes the credential for the declared one as
// long as the server stores what it stored after the last apply.
func (r *Reader) matchWithheld(ctx context.Context, t program.Template, c program.Command, public program.Values) (answerReply, error) {
	res := public.Resource
	reply, unmatched := r.matchCredential(ctx, res, t, c)
	records := r.cfg.SecretDigests.IsRecording() && reply.Matches
	lacksSecret := unmatched != nil && fault.Of(unmatched).Code == fault.SecretUnresolved
	if !records && !lacksSecret {
		return reply, unmatched
	}

	if err := t.AppendVerifier(&c, public); err != nil {
		return answerReply{}, err
	}
	result, err := r.runQuery(ctx, c, t.Socket)
	if err != nil || result.State != program.Answered {
		return answerReply{State: result.State}, err
	}
	words := strings.Fields(result.Output)
	if result.Exit != 0 || len(words) != 1 {
		return answerReply{}, fault.New(fault.Failed, "%s did not print the verifier of the credential (exit status %d)", c.Argv[0], result.Exit)
	}
	if records {
		liveReader{r}.RecordVerifier(ctx, res, words[0])
		return reply, nil
	}
	if err := (liveReader{r}).CheckVerifier(ctx, res, words[0], unmatched); err != nil {
		return answerReply{}, err
	}
	return answerReply{State: result.State, Matches: true}, nil
}

func (w *Writer) programChange(ctx context.Context, q idRequest) (done, error) {
	res, set, err := w.r.templatesOf(q.ID)
	if err != nil {
		return done{}, err
	}
	if w.cfg.Programs == nil {
		return done{}, fault.New(fault.Unavailable, "this host cannot run programs")
	}
	commands, err := set.Take(ctx, w.r.valuesWithSecrets(ctx, res))
	if err != nil {
		return done{}, err
	}

	var output string
	err = w.effect(Effect{Resource: res.ID, Name: "program_change", Target: res.ID}, func() error {
		for _, c := range commands {
			for _, encoded := range c.Secrets {
				for _, part := range append(strings.Fields(encoded), encoded) { // an error may quote one word
					w.r.known.Add(secret.NewValue([]byte(part)))
				}
			}
			c.Env = w.r.Passwords.Env(ctx, set.Login())
			printed, err := w.cfg.Programs.Change(context.WithoutCancel(ctx), c, w.r.knowSecrets(ctx).Hide)
			if err != nil {
				return err
			}
			output = strings.TrimSpace(output + "\n" + printed)
		}
		return nil
	})

	// The result of the action gets both streams as its standard output. The plugin sees neither.
	record := map[string]CommandOutput{"stdout": {Head: output, Bytes: int64(len(output))}}
	g, hasOutcome := ctx.Value(notesKey{}).(*Group)
	if hasOutcome && output != "" {
		g.ended = append(g.ended, &change{Effect: Effect{Resource: res.ID}, output: record})
	}
	return done{}, err
}
