// Package serverlogin chooses the password with which the programs of a type log in to their
// server, while a run may change the file that has it.
package serverlogin

import (
	"context"
	"sync"

	"gyrum.ai/internal/backend/program"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/history"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/secret"
)

// Host is what Passwords needs of engine/host.
type Host interface {
	// Owner returns the resource that declares a path, or nil.
	Owner(p string) *drift.Resource
	PlannedContent(ctx context.Context, p string) (content []byte, isPlanned bool)
	ResourceTree() files.Tree
}

// Passwords are those of one run.
type Passwords struct {
	host  Host
	known *secret.Known
	// first has what the files held at first, by path.
	first sync.Map
}

// New returns the passwords of a host. Those that are used are added to known.
func New(host Host, known *secret.Known) *Passwords { return &Passwords{host: host, known: known} }

// Env returns the variables with which a client logs in. login may be nil.
func (p *Passwords) Env(ctx context.Context, login *program.Login) []string {
	if login == nil {
		return nil
	}

	content := p.content(ctx, login.File)
	if len(content) > 0 {
		p.known.Add(secret.NewValue(content))
	}
	return login.Env(content)
}

// content returns the content of a file with a password, or nothing. The declared content takes
// precedence, so that the plan which writes the file already sees the server.
func (p *Passwords) content(ctx context.Context, file string) []byte {
	if declared := p.declared(ctx, file); len(declared) > 0 {
		return declared
	}

	content, _ := p.host.ResourceTree().Read(file, files.MaxContent) // a server that needs it refuses the login
	if p.isTakenBack(file) {
		// The server keeps its password while an undo removes the file or restores an old one.
		first, _ := p.first.LoadOrStore(file, content)
		return first.([]byte)
	}
	return content
}

// declared returns what the catalog declares for a file with a password, or nothing.
func (p *Passwords) declared(ctx context.Context, file string) []byte {
	if p.isTakenBack(file) {
		return nil
	}
	content, _ := p.host.PlannedContent(ctx, file)
	return content
}

func (p *Passwords) isTakenBack(file string) bool {
	res := p.host.Owner(file)
	return res != nil && (history.IsTemporaryRole(res.Role) || res.Pruned != "")
}

// Explain is program.Login.Explain for a client that had the variables of Env.
func (p *Passwords) Explain(ctx context.Context, login *program.Login, r program.Result) program.Result {
	if login == nil || r.Exit == 0 {
		return r
	}
	return login.Explain(r, len(p.declared(ctx, login.File)) > 0)
}

// Guard is like plan.Options.Guard. It refuses to write a password that its server refuses, because
// dumps and scheduled checks need the one in the file. programs may be nil.
func (p *Passwords) Guard(ctx context.Context, programs program.Runner, actions map[string]drift.Verb,
) (ids []string, why string) {
	for socket, login := range program.Logins() {
		res := p.host.Owner(login.File)
		if programs == nil || res == nil || actions[res.ID] == "" || len(p.declared(ctx, login.File)) == 0 {
			continue
		}

		// A server that is missing or down refuses nothing.
		result, err := programs.Query(ctx, program.Command{Argv: login.Trial, Env: p.Env(ctx, login)}, socket)
		if err == nil && login.IsRefused(result) {
			return []string{res.ID}, login.Refusal()
		}
	}
	return nil, ""
}
