package host

import (
	"context"
	"errors"
	"fmt"
	"path"
	"sync"
	"sync/atomic"
	"time"

	"gyrum.ai/internal/backend/compose"
	"gyrum.ai/internal/backend/nftables"
	"gyrum.ai/internal/backend/program"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/overrides"
	"gyrum.ai/internal/effect/readers"
	"gyrum.ai/internal/effect/serverlogin"
	"gyrum.ai/internal/effect/sshd"
	"gyrum.ai/internal/history/withheld"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/livestate"
	"gyrum.ai/internal/system/secret"
	"gyrum.ai/internal/util/canonical"
)

// Secrets resolves references to secrets. Package secret has the implementation.
type Secrets interface {
	Resolve(ctx context.Context, ref drift.SecretRef) (secret.Value, error)
	// Forget drops the cached failures.
	Forget()
}

// ReadConfig is everything that a Reader needs to answer questions. It has no value that can write.
type ReadConfig struct {
	FS fsys.ReadFS
	// Self is the user that the program runs as.
	Self uint32
	// StateDir is the state folder. It has the key for the digests of private contents.
	StateDir string
	// CacheDir is the cache folder, empty if there is none.
	CacheDir string
	Accounts Accounts
	Packages Packages
	Units    Units
	Secrets  Secrets
	// SecretDigests is nil unless secrets are recorded for a scheduled check, or withheld from one.
	SecretDigests *withheld.Digests
	// Firewall is nil for a host whose kernel cannot be asked.
	Firewall nftables.Lister
	// Mounts is nil for a host without a PID 1.
	Mounts MountTable
	// Sockets is nil for a host without local servers.
	Sockets Sockets
	// Programs runs the queries of live types, and Templates has their commands. Either may be nil.
	Programs  program.Runner
	Templates program.Source
	Endpoints
	// Prober may be nil.
	Prober Prober
	// Labels is nil for a host without SELinux support.
	Labels Labels
	// LastMatched returns the declaration that the host last matched, or an empty resource. It may
	// be nil.
	LastMatched func(id string) drift.Resource
	// Undoing is set for the temporary catalog of an undo. Only there may a file of another user be replaced by a copy of itself.
	Undoing bool
	// Unconfirmed is set if replaced secrets are kept, encrypted, until the apply is confirmed.
	Unconfirmed bool
}

// Reader answers the questions of the read side about the resources of one run. It is safe for concurrent use if its
// parts are.
type Reader struct {
	cfg ReadConfig
	// tree is for the paths of resources, and own for gyrum's files and for what units read.
	tree, own files.Tree
	resources map[string]*drift.Resource // by id
	ordered   []*drift.Resource
	// unitOwners and withSecrets are the parts of ordered that declare units, and that refer to secrets.
	unitOwners, withSecrets []*drift.Resource
	// mounts are the resources that mount a file system below /.
	mounts []*drift.Resource
	// byPath has the resource that owns a path. The keys are cleaned paths.
	byPath map[string]*drift.Resource
	// removals has the resource that removes a path. It is not in byPath if another one gives that
	// path a new kind.
	removals map[string]*drift.Resource
	// declaredPermissions has the paths whose access beyond the mode a resource manages.
	declaredPermissions map[string]bool
	// implied has the directories of parents and create_home by path. They claim nothing, so they are not in ordered and byPath.
	implied map[string]*drift.Resource
	// secretPaths are the files in which a resource declares a secret, and closedPaths those whose content is private
	// whatever their mode is now. Both have the declared paths and the resolved ones.
	secretPaths, closedPaths map[string]bool
	// once has the fields that were secrets in earlier applies, by the path that the manifest had. onceAt has them by the resolved path.
	once, onceAt map[string][]string

	known      *secret.Known
	formerOnce sync.Once
	withheld   *withheld.Secrets
	// toHide are the secrets that comparisons hide, and passwords those that an edit may not have.
	toHide, passwords secretSet
	// Passwords are those with which programs log in to their servers.
	Passwords *serverlogin.Passwords
	// lineTexts has files in which resources manage lines.
	lineTexts  texts
	listings   listings
	answers    answers
	projects   compose.Cache
	managed    managedPaths
	containers overrides.Containers
	logged     inputLogCache
	sshd       *sshd.Server
	readers    *readers.Survey
	// made and ignored are those of Spare.
	made    func() []string
	ignored func(p string, folder bool) bool

	// firstPackage caches findFirstPackage.
	firstPackage func() string

	// memberships has the groups that membership resources name, by user.
	memberships map[string][]string

	keyOnce sync.Once
	key     secret.Key
	hasKey  bool
	found   atomic.Pointer[secret.Key] // by newestKey
}

// NewReader returns a reader for the resources. It needs all resources of the host, also those that the run leaves
// out, to know which paths contain secrets.
func NewReader(cfg ReadConfig, resources []drift.Resource) *Reader {
	r := &Reader{
		cfg: cfg, own: files.Tree{FS: cfg.FS, Self: cfg.Self, DirCache: &files.DirCache{}}, known: &secret.Known{},
		resources: map[string]*drift.Resource{}, byPath: map[string]*drift.Resource{}, implied: map[string]*drift.Resource{},
		removals:    map[string]*drift.Resource{},
		secretPaths: map[string]bool{}, closedPaths: map[string]bool{}, memberships: map[string][]string{},
		declaredPermissions: map[string]bool{},
	}
	r.tree = files.Tree{FS: cfg.FS, Self: cfg.Self, DirCache: &files.DirCache{}, Fence: r.own.NewFence(cfg.StateDir, cfg.CacheDir)}
	r.once, r.onceAt = loadOnce(r.own, cfg.StateDir), map[string][]string{}
	for p, fields := range r.once {
		r.onceAt[r.realPath(p)] = append(r.onceAt[r.realPath(p)], fields...)
	}
	r.cfg.Secrets = watched{cfg.Secrets, r}
	r.withheld = withheld.New(liveReader{r}, cfg.SecretDigests, r.known)
	r.Passwords = serverlogin.New(liveReader{r}, r.known)
	r.firstPackage = sync.OnceValue(r.findFirstPackage)
	r.sshd = newSSHD(r)
	r.readers = newSurvey(r)
	for i := range resources {
		res := &resources[i]
		r.resources[res.ID] = res
		if res.ImpliedBy != nil {
			r.implied[pathOf(res)] = res
			continue
		}
		r.ordered = append(r.ordered, res)
		if res.Traits().OwnsA(drift.Unit) {
			r.unitOwners = append(r.unitOwners, res)
		}
		if len(res.Secrets) > 0 {
			r.withSecrets = append(r.withSecrets, res)
		}
		r.noteMembership(res)
		if field := livestate.Field(res.Traits(), drift.LivePermissions); field != "" {
			r.declaredPermissions[path.Clean(res.Text(field))] = true
		}
		p := pathOf(res)
		if livestate.IsMount(res) && p != "/" && res.Text("state") != absent {
			r.mounts = append(r.mounts, res)
		}
		isRemoval := p != "" && res.Text("state") == absent && !editsPart(res) && !livestate.IsMount(res)
		if isRemoval {
			r.removals[p] = res
		}
		if p == "" || r.byPath[p] != nil && (livestate.IsMount(res) || isRemoval) {
			continue
		}
		r.byPath[p] = res
		r.notePrivacy(res, p)
	}
	return r
}

// Forget drops all cached answers, so that the next question reads the host again.
func (r *Reader) Forget() {
	r.cfg.Accounts.Forget()
	r.cfg.Packages.Forget()
	r.cfg.Units.Forget()
	r.cfg.Secrets.Forget()
	if r.cfg.Labels != nil {
		r.cfg.Labels.Forget()
	}
	r.logged.forget()
	r.readers.Forget()
	r.CloseFolders()
}

// CloseFolders closes the directories that are cached. While one is open, its file system cannot be unmounted. An effect may replace one.
func (r *Reader) CloseFolders() {
	r.lineTexts.forget()
	r.listings.forget()
	r.answers.forget()
	r.projects.Forget()
	r.managed.forget()
	r.toHide.forget()
	r.passwords.forget()
	r.containers.Forget()
	r.sshd.Forget()
	r.tree.DirCache.Forget()
	r.own.DirCache.Forget()
}

// OnFile calls f with the path of every file and directory that a question is about. Call it before the first question.
func (r *Reader) OnFile(f func(path string)) { r.tree.Opened, r.own.Opened = f, f }

// Resolve returns a path with the symlinks among its parents resolved. The last element stays as it is, and so does a
// path that does not exist.
func (r *Reader) Resolve(p string) (string, error) { return r.tree.Resolve(p) }

// Ask answers a capability of the read side. It returns soon after the context is done, as Attend does.
func (r *Reader) Ask(ctx context.Context, capability string, request []byte) ([]byte, error) {
	c := Find(capability)
	if c.Handler.ask == nil {
		return nil, fmt.Errorf("no capability %q on the read side", capability)
	}
	return Attend(ctx, func(ctx context.Context) (reply []byte, err error) {
		defer func() {
			if bug := recover(); bug != nil { // in a goroutine it would end the program
				err = fmt.Errorf("%s panicked: %v", capability, bug)
			}
		}()
		return c.Handler.ask(ctx, r, request)
	})
}

// grace is how long Attend waits for a function after the context is done.
const grace = 50 * time.Millisecond

type attendedKey struct{}

// Unattended returns a context for work that keeps something locked. There, each question returns soon after the context is done.
func Unattended(ctx context.Context) context.Context {
	return context.WithValue(ctx, attendedKey{}, nil)
}

// Attend calls f, which observes the host. It returns soon after the context is done, even if a system call of f does not return,
// as on a network file system whose server has gone. Then f is left behind, so it must change nothing. A call of Attend within f only
// calls its function: many questions need one goroutine.
func Attend[T any](ctx context.Context, f func(context.Context) (T, error)) (T, error) {
	if ctx.Done() == nil || ctx.Value(attendedKey{}) != nil {
		return f(ctx)
	}
	type result struct {
		value T
		err   error
	}
	results := make(chan result, 1)
	go func() {
		value, err := f(context.WithValue(ctx, attendedKey{}, true))
		results <- result{value, err}
	}()
	select {
	case r := <-results:
		return r.value, r.err
	case <-ctx.Done():
	}
	select {
	case r := <-results:
		return r.value, r.err
	case <-time.After(grace):
		var none T
		return none, ctx.Err()
	}
}

// decode parses a request and rejects unknown fields.
func decode(request []byte, into any) error {
	o := canonical.Members(request)
	if o == nil {
		return errors.New("malformed request: it is not a JSON object")
	}
	if err := o.Read(into); err != nil {
		return fmt.Errorf("malformed request: %w", err)
	}
	return nil
}

// errorReply is the reply of a failed question or effect.
type errorReply struct {
	Error *fault.Error `json:"error"`
}

// encode returns the reply as JSON. A misuse stays a Go error, since the caller made the mistake and not the
// host.
func encode(reply any, err error) ([]byte, error) {
	if err == nil {
		return canonical.Marshal(reply)
	}
	var misuse *livestate.Misuse
	if errors.As(err, &misuse) {
		return nil, misuse
	}
	return canonical.Marshal(errorReply{fault.Of(err)})
}
