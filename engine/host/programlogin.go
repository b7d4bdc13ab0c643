package host

import (
	"context"

	"gyrum.ai/internal/backend/program"
	"gyrum.ai/internal/history"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/secret"
)

// loginEnv returns the variables with which a client logs in to its server. login may be nil.
func (r *Reader) loginEnv(ctx context.Context, login *program.Login) []string {
	if login == nil {
		return nil
	}

	content := r.loginPassword(ctx, login.File)
	if len(content) > 0 {
		r.known.Add(secret.NewValue(content))
	}
	return login.Env(content)
}

// loginPassword returns the content of a file with a password, or nothing. The declared content
// takes precedence, so that the plan which writes the file already sees the server.
func (r *Reader) loginPassword(ctx context.Context, file string) []byte {
	res := r.byPath[file]
	isTakenBack := res != nil && (history.IsTemporaryRole(res.Role) || res.Pruned != "")
	if !isTakenBack {
		if declared, _ := (liveReader{r}).PlannedContent(ctx, file); len(declared) > 0 {
			return declared
		}
	}

	content, _ := r.tree.Read(file, files.MaxContent) // a server that needs it refuses the login
	if isTakenBack {
		// The server keeps its password while an undo removes the file or restores an old one.
		first, _ := r.firstLogins.LoadOrStore(file, content)
		return first.([]byte)
	}
	return content
}
