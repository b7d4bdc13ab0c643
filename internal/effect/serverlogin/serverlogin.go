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
	res := p.host.Owner(file)
	isTakenBack := res != nil && (history.IsTemporaryRole(res.Role) || res.Pruned != "")
	if !isTakenBack {
		if declared, _ := p.host.PlannedContent(ctx, file); len(declared) > 0 {
			return declared
		}
	}

	content, _ := p.host.ResourceTree().Read(file, files.MaxContent) // a server that needs it refuses the login
	if isTakenBack {
		// The server keeps its password while an undo removes the file or restores an old one.
		first, _ := p.first.LoadOrStore(file, content)
		return first.([]byte)
	}
	return content
}
