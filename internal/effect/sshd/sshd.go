// Package sshd knows what the files and units of a host, and a plan, do to its SSH server: on which ports it listens, which settings
// win, where it reads keys, and whom it refuses.
package sshd

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"

	"gyrum.ai/internal/backend/ufw"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format"
	"gyrum.ai/internal/format/passwd"
	"gyrum.ai/internal/format/sshdconfig"
	"gyrum.ai/internal/system/files"
)

// Host is what a Server needs of engine/host.
type Host interface {
	ufw.Host
	Catalog
	Accounts
	// ResourceTree reaches the paths that a resource may declare.
	ResourceTree() files.Tree
	RealPath(path string) string
	// WrongLabel returns the SELinux label of a path and the one that it should have, if they differ.
	WrongLabel(path, kind string) (have, want string, err error)
	UnitState(ctx context.Context, name string) (active, enabled bool, err error)
}

// Catalog is what resources make of their files.
type Catalog interface {
	Content(ctx context.Context, res *drift.Resource) ([]byte, error)
	Part(ctx context.Context, res *drift.Resource) (format.Entry, error)
	// OwnLines returns the lines of a text that a resource declares, by number.
	OwnLines(ctx context.Context, res *drift.Resource, text []byte) map[int]string
	// DeclaresLine reports whether some resource declares a line of a file that has a text.
	DeclaresLine(file string, text []byte, number int) bool
	// KeepsContent reports whether a resource leaves the content of its existing file alone.
	KeepsContent(res *drift.Resource) bool
	// CreatesFile reports whether a resource that declares a part of a file creates a missing one.
	CreatesFile(res *drift.Resource) bool
}

// Accounts is the users and groups.
type Accounts interface {
	// User returns a user, who need not exist. With an error, the result has only the name and what Groups can find out.
	User(name string) (User, error)
	// HomeOfNew returns the home directory that a declared user will get, or "" if no resource declares the user.
	HomeOfNew(name string) (string, error)
	// DeclaredUser returns the resource that declares a user, or nil.
	DeclaredUser(name string) *drift.Resource
	Shadow(name string) (passwd.Shadow, error)
	GroupName(gid uint32) (string, error)
}

// User is an account that may log in.
type User struct {
	Name        string
	Exists      bool
	UID, GID    uint32
	Home, Shell string
	// Groups returns all groups that the user gets at a login.
	Groups func() ([]string, error)
}

// Running is a system whose sshd processes can be seen.
type Running interface {
	SSHListeners() []sshdconfig.Listener
	SSHPorts() []string
}

// Server is the SSH server of a host. It changes nothing, and is safe for concurrent use.
type Server struct {
	host    Host
	running Running

	mu        sync.Mutex
	planned   *plannedConfig                        // by declaredConfig, under mu
	listeners atomic.Pointer[[]sshdconfig.Listener] // by otherListeners
	// wanted returns the keys that resources declare present.
	wanted func() map[userKey]bool
}

// New returns the server of a host. running is nil unless the system runs. New reads nothing yet.
func New(host Host, running Running) *Server {
	srv := &Server{host: host, running: running}
	srv.wanted = sync.OnceValue(srv.wantedKeys)
	return srv
}

// Forget drops the cached answers.
func (srv *Server) Forget() {
	srv.listeners.Store(nil)
	srv.mu.Lock()
	defer srv.mu.Unlock()
	srv.planned = nil
}

// disk returns the files as they are.
func (srv *Server) disk() sshdconfig.Source {
	return sshdconfig.Source{Read: srv.host.ReadSettings, Glob: srv.host.Glob}
}

// configWith returns the configuration for a user of an sshd with some options.
func (srv *Server) configWith(options string, u User) (*sshdconfig.Config, error) {
	source := srv.disk()
	source.Groups = sync.OnceValues(u.Groups)
	return sshdconfig.Load(source, options, u.Name)
}

// configFor returns the configuration for a user of the sshd in ssh.service.
func (srv *Server) configFor(u User) (*sshdconfig.Config, error) {
	options, err := srv.Options()
	var c *sshdconfig.Config
	if err == nil {
		c, err = srv.configWith(options, u)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot tell where sshd reads keys: %w", err)
	}
	return c, nil
}
