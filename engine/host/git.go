package host

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"gyrum.ai/internal/backend/checkout"
	"gyrum.ai/internal/backend/unpack"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/fetch"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/canonical"
	"gyrum.ai/internal/util/lazy"
)

var gitCapabilities = []Capability{
	{
		Name: "git_state", Side: Read, Keys: []string{"id"}, DependsOn: []string{"path", "url", "commit", "owner", "group", "unmanaged", "state"}, Handler: ask((*Reader).gitState),
		Doc: "compares the resource's git checkout with its commit, without the network and without running git",
	},
	{
		Name: "git_checkout", Side: Write, Keys: []string{"id"}, Requires: declaredPresent, Handler: do((*Writer).gitCheckout),
		Doc: "fetches and checks out the resource's commit; it discards local changes only if the resource declares force",
	},
	{
		Name: "git_remove", Side: Write, Keys: []string{"id"}, Requires: declaredAbsent, Handler: do((*Writer).gitRemove),
		Doc: "removes a git checkout; one with local changes only if the resource declares force",
	},
}

const (
	gitTimeout = 30 * time.Minute
	// maxLocal is the number of local changes above which a plan names directories in place of files.
	maxLocal = 100
	// noUser is the id of an owner or group that does not exist yet.
	noUser = ^uint32(0)
)

// urlCredentials matches the parts of a URL that may hold a password or token.
var urlCredentials = lazy.Regexp(`(?i)^(https?://).*@|(://)[^/]*:.*@|\?.*`)

// checkoutReply is how a git checkout differs from its declaration.
type checkoutReply struct {
	// Found is absent, empty, repository, or foreign for a directory with other contents.
	Found string `json:"found"`
	// Commit is the commit that is checked out.
	Commit string `json:"commit,omitempty"`
	// URL is that of the remote origin, without credentials.
	URL string `json:"url,omitempty"`
	// URLDiffers reports whether the remote origin is not the declared one.
	URLDiffers bool `json:"url_differs,omitempty"`
	// Local describes the changes that exist only here. If there are many, it names their directories, and then counts the rest.
	Local []string `json:"local,omitempty"`
	// Untracked lists the outermost untracked paths among them.
	Untracked []string `json:"untracked,omitempty"`
	// Kept lists the paths that an earlier commit ignored and the declared one does not. No update discards them.
	Kept []string `json:"kept,omitempty"`
	// Incomplete describes what git would provide and an apply does not: submodules, and files that need a filter.
	Incomplete []string `json:"incomplete,omitempty"`
	// Missing lists the paths among those that certainly lack their content.
	Missing []string `json:"missing,omitempty"`
	// Repairs lists the paths whose owner, group or mode is wrong.
	Repairs []string `json:"repairs,omitempty"`
	// Unmanaged lists the paths that are declared so, or that other resources manage. An undo leaves them alone.
	Unmanaged []string `json:"unmanaged,omitempty"`
	// Shared lists the tracked paths whose mode or owners other resources declare. An undo declares them too.
	Shared []sharedPathReply `json:"shared,omitempty"`
	// Unusable says why .git has to be replaced.
	Unusable string `json:"unusable,omitempty"`
	// Unsupported names a feature of the repository that rules out any update.
	Unsupported string `json:"unsupported,omitempty"`
	// Refused says why git must not run at this path.
	Refused string `json:"refused,omitempty"`
	// Redirected describes a setting that makes git use another repository than the declared one.
	Redirected string `json:"redirected,omitempty"`
	// Installed reports whether the host has git.
	Installed bool `json:"installed"`
}

// sharedPathReply is a file or directory resource without content, as a manifest would declare it.
type sharedPathReply struct {
	// Type is file or directory.
	Type string `json:"type"`
	// Path is absolute.
	Path string `json:"path"`
	// Mode is keep if it is not declared.
	Mode string `json:"mode"`
	// Owner is keep if it is not declared.
	Owner string `json:"owner"`
	// Group is keep if it is not declared.
	Group string `json:"group"`
	// Recursive reports whether owner and group apply to the contents.
	Recursive bool `json:"recursive,omitempty"`
}

// checkoutOf returns the checkout that a resource declares.
func (r *Reader) checkoutOf(ctx context.Context, id string) (*drift.Resource, checkout.Target, error) {
	var d struct {
		Unmanaged []string `json:"unmanaged"`
	}
	res, err := r.resource(id)
	if err == nil {
		err = declaredOf(res, &d)
	}
	if err != nil {
		return nil, checkout.Target{}, err
	}
	t := checkout.Target{Path: pathOf(res), URL: res.Text("url"), Commit: res.Text("commit"), Absent: res.Text("state") == absent, Force: res.Enables("force")}
	if t.Path == "" || !t.Absent && !checkout.IsID(t.Commit) {
		return nil, t, misusef("%s declares no path or no commit", id)
	}
	t.Claims = r.archiveAt(ctx, t.Path, "").Claims
	for _, name := range d.Unmanaged {
		t.Claims[path.Clean(name)] = unpack.Claim{Whole: true}
	}
	if t.Absent {
		return res, t, nil
	}
	if t.Owner.Mode, err = parseMode(res.Text("mode")); err != nil {
		return nil, t, err
	}
	if group := res.Text("group"); group != "" {
		t.Group = new(r.withAccess(files.Owner{GID: noUser}, Access{Group: group}).GID)
	}
	owner, err := r.cfg.Accounts.UserEntry(res.Text("owner"))
	if t.Owner.UID, t.Owner.GID = noUser, noUser; owner.Exists {
		t.Owner.UID, t.Owner.GID = owner.UID, owner.GID
	}
	return res, t, err
}

func (r *Reader) gitState(ctx context.Context, q idRequest) (checkoutReply, error) {
	reply := checkoutReply{Found: absent}
	res, t, err := r.checkoutOf(ctx, q.ID)
	if err != nil {
		return reply, err
	}
	if owner, _ := r.cfg.Accounts.UserEntry(res.Text("owner")); !t.Absent { // checkoutOf has reported the error
		reply.Redirected = canonical.Text(t.Redirection(cmp.Or(owner.Home, "/nonexistent"), func(file string) string {
			if text, err := (configFiles{r}).Text(file); err == nil { // the files of the checkout are verified in any case
				return string(text.Bytes)
			}
			return ""
		}))
	}
	for _, program := range []string{"/usr/bin/git", "/usr/local/bin/git"} {
		if !reply.Installed {
			reply.Installed, _, _ = r.own.Exists(program)
		}
	}
	if err := t.CheckParents(r.tree); err != nil && !t.Absent {
		reply.Refused = err.Error()
	}
	if top, err := r.tree.Stat(t.Path); err != nil || top.Kind != fsys.KindDirectory {
		return reply, err
	}
	s, err := t.Survey(ctx, r.tree)
	if err != nil {
		return reply, err
	}
	reply.Found, reply.Commit, reply.Unusable, reply.Unsupported = s.Found, s.Head, s.Unusable, s.Unsupported
	reply.Local = readableNames(s.Summary(maxLocal), 2*maxLocal)
	if reply.URL, reply.URLDiffers = s.URL, s.URL != t.URL; reply.URLDiffers {
		public := urlCredentials().ReplaceAllString(s.URL, "$1$2")
		reply.URL = canonical.Text(public[:min(len(public), 1000)])
	}
	if !t.Absent {
		reply.Repairs, reply.Unmanaged = readableNames(s.Repairs, maxChanged), s.Unmanaged
		reply.Untracked, reply.Kept = readableNames(s.Untracked, maxChanged), readableNames(s.Kept, maxChanged)
		reply.Incomplete = readableNames(s.Incomplete, maxChanged)
		reply.Missing = readableNames(s.Missing, maxChanged)
		for _, name := range s.Shared {
			claim := t.Claims[name]
			a := declaredAccess(r.resources[claim.By])
			reply.Shared = append(reply.Shared, sharedPathReply{claim.Access, path.Join(t.Path, name),
				cmp.Or(a.Mode, "keep"), cmp.Or(a.Owner, "keep"), cmp.Or(a.Group, "keep"), claim.Recursive})
		}
	}
	return reply, nil
}

func (w *Writer) gitCheckout(ctx context.Context, q idRequest) (done, error) {
	res, t, err := w.r.checkoutOf(ctx, q.ID)
	if err != nil {
		return done{}, err
	}
	if t.Group != nil && *t.Group == noUser {
		return done{}, fault.New(fault.Invalid, "the group %s does not exist", res.Text("group"))
	}
	git, err := w.gitAs(res.Text("owner"))
	if err != nil {
		return done{}, err
	}
	e := Effect{Resource: q.ID, Name: "git_checkout", Target: t.Path}
	t.Admit = w.admitTree(ctx, e)
	return done{}, w.contentEffect(ctx, e, func() error { return t.Update(ctx, w.tree, git) })
}

// gitAs returns a function that runs git as a user, with that user's SSH keys and credential helpers.
func (w *Writer) gitAs(name string) (checkout.Git, error) {
	user, home, err := w.commandUser(name)
	if err != nil {
		return nil, err
	}
	if user != nil && user.UID == w.r.cfg.Self {
		user = nil
	}
	env := map[string]string{"HOME": home, "GIT_TERMINAL_PROMPT": "0"}
	for _, proxy := range []string{"http_proxy", "https_proxy", "no_proxy", "HTTPS_PROXY", "NO_PROXY"} {
		if value := os.Getenv(proxy); value != "" && (user == nil || !strings.Contains(value, "@")) { // another user must not learn a password
			env[proxy] = value
		}
	}
	program := []string{"git"}
	if rehearsal, _, _ := w.r.own.Exists(fetch.RehearsalNetwork); rehearsal { // like a download, git uses the machine's network
		program = []string{"nsenter", "--net=" + fetch.RehearsalNetwork, "--", "git"}
		if user != nil {
			program, user = slices.Insert(program, 1, fmt.Sprint("--setuid=", user.UID), fmt.Sprint("--setgid=", user.GID)), nil
		}
	}
	return func(ctx context.Context, args ...string) error {
		outcome, err := w.cfg.Commands.Run(ctx, CommandSpec{
			Argv: slices.Concat(program, args), Env: w.cfg.CommandEnv(env), Dir: "/", Timeout: gitTimeout, User: user, Secrets: w.r.known,
		})
		if failure := commandFault(outcome, gitTimeout); err == nil && failure != nil {
			return fault.New(failure.Code, "%s: %.600s", failure.Text, strings.Join(strings.Fields(outcome.Stderr.Head), " "))
		}
		return err
	}, nil
}

func (w *Writer) gitRemove(ctx context.Context, q idRequest) (done, error) {
	_, t, err := w.r.checkoutOf(ctx, q.ID)
	if err != nil {
		return done{}, err
	}
	e := Effect{Resource: q.ID, Name: "git_remove", Target: t.Path}
	if err := w.testRemovalOfTree(ctx, e); err != nil {
		return done{}, err
	}
	return done{}, w.contentEffect(ctx, e, func() error { return t.Remove(ctx, w.tree) })
}
