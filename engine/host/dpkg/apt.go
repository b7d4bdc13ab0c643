package dpkg

import (
	"cmp"
	"context"
	"gyrum.ai/internal/util/lazy"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/util/advice"
	"gyrum.ai/internal/util/tool"
)

// Codes of a simulation's reason beyond those of package fault.
const (
	// Broken means that apt finds no consistent set of packages with the change.
	Broken = "broken"
	// ListsMissing means that the package lists do not contain the package, and that they were never fetched or are
	// older than the host's sources. An apply fetches them.
	ListsMissing = "lists-missing"
)

// aptTimeout ends an apt that hangs, for example in a maintainer script. An interrupted dpkg is bad, but an apply
// that hangs forever is worse.
const aptTimeout = time.Hour

// readOnly switches off the files that apt writes even while it simulates: the cache that it makes of its lists and dpkg's database,
// and the planner's log. See ask for the other cache.
var readOnly = []string{
	"-o", "Dir::Cache::pkgcache=", "-o", "Dir::Log::Planner=", "-o", "Dir::Log::Solver=",
	"-o", "Debug::pkgDepCache::AutoInstall=true", // prints why a package is installed, see causes
}

// aptDefaults overrides settings of the host's configuration files, so that apt does only what it is asked: remove
// does not purge, no other packages are removed automatically, and there is no terminal output. The host's own
// setting decides about recommended packages.
var aptDefaults = []string{
	"-q", "-o", "APT::Get::Purge=false", "-o", "APT::Get::AutomaticRemove=false", "-o", "APT::Color=0", "-o", "Dpkg::Use-Pty=0",
	"-o", "APT::Get::Show-User-Simulation-Note=false",
}

// unattended answers every question in advance. If a configuration file was changed on the host, the host's version
// stays.
var unattended = []string{
	"-y", "-o", "Dpkg::Options::=--force-confdef", "-o", "Dpkg::Options::=--force-confold",
}

// environment returns the environment of apt, dpkg and the maintainer scripts. It contains the proxies and apt's own
// variables from gyrum's environment.
func environment() []string {
	return append(tool.Env(adminVariable, "APT_CONFIG", "http_proxy", "https_proxy", "ftp_proxy", "no_proxy", "TMPDIR"),
		"DEBIAN_FRONTEND=noninteractive", "DEBIAN_PRIORITY=critical", "DEBCONF_NONINTERACTIVE_SEEN=true",
		"APT_LISTCHANGES_FRONTEND=none", "APT_LISTBUGS_FRONTEND=none", "NEEDRESTART_MODE=l", "UCF_FORCE_CONFFOLD=1")
}

// toolResult is the result of running a tool.
type toolResult struct {
	exit int
	out  string // the whole standard output of a simulation, else empty
	err  string // the end of the messages, for errors
	// causes are the messages of a simulation about the packages that are needed for others.
	causes string
}

// run runs apt-get, apt-cache or dpkg. With parse it keeps the whole standard output.
func run(ctx context.Context, parse bool, argv ...string) (toolResult, error) {
	return runWith(ctx, nil, parse, argv...)
}

func runWith(ctx context.Context, stdin io.Reader, parse bool, argv ...string) (toolResult, error) {
	var messages strings.Builder
	q := tool.Query{Argv: argv, Env: environment(), Timeout: aptTimeout, Stdin: stdin, Merged: !parse}
	if parse {
		q.Messages = &messages
	}
	answer, err := q.Run(ctx)
	a := toolResult{exit: answer.Exit, out: answer.Output, causes: messages.String()}
	a.err = cause().ReplaceAllString(cmp.Or(answer.Message, strings.ToValidUTF8(a.causes, "?")), "")
	switch tool.FailureOf(err) {
	case 0, tool.Exited, tool.Killed: // the callers explain an exit status
		return a, nil
	case tool.TimedOut, tool.Interrupted:
		return a, fault.New(fault.Timeout, "%w and was killed: %s", err, lastLines(a.err))
	}
	return a, fault.New(fault.Unavailable, "%s cannot be run: %w", argv[0], err)
}

// listsCache is what apt keeps of the package lists, in a form that it can read at once.
const listsCache = "/var/cache/apt/srcpkgcache.bin"

// ask runs a simulation or apt-cache. Either takes a second or more if it has to read the package lists, so it gets apt's cache of them as
// its input. apt would write an outdated cache anew, but it cannot create a file beside this name. Then it fails, and runs again without
// the cache.
func ask(ctx context.Context, argv ...string) (toolResult, error) {
	const input = "/proc/self/fd/0"
	with := func(cache string) []string {
		return slices.Insert(slices.Clone(argv), 1, "-o", "Dir::Cache::srcpkgcache="+cache)
	}
	if cache, err := os.Open(listsCache); err == nil {
		defer cache.Close()
		if info, err := cache.Stat(); err == nil && info.ModTime().After(newestSource()) {
			a, err := runWith(ctx, cache, true, with(input)...)
			if err != nil || a.exit == 0 || !strings.Contains(a.err, input) {
				return a, err
			}
		}
	}
	return run(ctx, true, with("")...)
}

// aptOptions returns the options of every apt call, followed by more. If dpkg uses another database, apt uses it too.
func aptOptions(more ...[]string) []string {
	opts := append([]string(nil), aptDefaults...)
	if d := os.Getenv(adminVariable); d != "" {
		opts = append(opts, "-o", "Dir::State::status="+filepath.Join(d, "status"))
	}
	return append(opts, slices.Concat(more...)...)
}

// locked matches the messages of apt and dpkg when another process has a lock. apt itself waits for dpkg's locks, but not
// for the locks of the package lists and the archives.
var locked = lazy.Regexp(
	`Could not get lock|Unable to acquire the dpkg frontend lock|Unable to lock|(is|was) locked by another process`)

// change runs an apt-get or dpkg that changes something. It waits for locks, up to the lock timeout.
func (m *Manager) change(ctx context.Context, argv ...string) (toolResult, error) {
	deadline := time.Now().Add(m.lockTimeout())
	for {
		a, err := run(ctx, false, argv...)
		if err != nil || a.exit == 0 || !locked().MatchString(a.err) {
			return a, err
		}
		if time.Until(deadline) < time.Second {
			return a, fault.New(fault.Busy, "another process uses apt or dpkg and kept its lock for %v: %s", m.lockTimeout(),
				errorLines(a.err))
		}
		select {
		case <-ctx.Done():
			return a, fault.New(fault.CodeOf(ctx.Err()), "waiting for apt's lock: %w", ctx.Err())
		case <-time.After(time.Second):
		}
	}
}

// isRefreshed reports whether this run has fetched the package lists since the sources last changed.
func (m *Manager) isRefreshed() bool { return m.refreshed.After(newestSource()) }

// refresh fetches the package lists. If a repository cannot be reached, apt only warns and goes on with the old lists.
func (m *Manager) refresh(ctx context.Context, options ...string) {
	m.refreshed = time.Now()
	defer m.forget()
	a, err := m.change(ctx, slices.Concat([]string{"apt-get"}, aptOptions(options), []string{"update"})...)
	failed := strings.Join(unfetched().FindAllString(a.err, -1), "\n")
	if a.exit != 0 {
		failed = errorLines(a.err)
	}
	if err == nil && failed != "" {
		err = fault.New(fault.NotAvailable, "the package lists cannot be fetched: %s", lastLines(failed))
	}
	if err != nil && strings.Contains(failed, "' changed its ") {
		err = fault.New(fault.NotAvailable, "%w; if you expect that change, accept it with %s or %s", err,
			advice.Command("patch", "--dry-run", "--allow-releaseinfo-change"), advice.OnHost("apt-get update --allow-releaseinfo-change"))
	}
	m.notFetched = err
}

// unfetched matches apt's warnings about package lists that it could not fetch or verify.
var unfetched = lazy.Regexp(`(?m)^W: (Failed to fetch|An error occurred during the signature verification).*(\n .*)*`)

// Where apt keeps its lists and its sources, as Debian configures it.
const (
	listsDir   = "/var/lib/apt/lists"
	sourcesDir = "/etc/apt"
)

// haveLists reports whether package lists were ever fetched.
func haveLists() bool { return anyFile(listsDir, "*Packages*") }

// sourcesChanged reports whether a source was added or changed after the lists were last fetched.
func sourcesChanged() bool {
	lists, err := os.Stat(listsDir)
	return err != nil || newestSource().After(lists.ModTime())
}

// newestSource returns when a source was last added or changed.
func newestSource() (newest time.Time) {
	sources, _ := filepath.Glob(filepath.Join(sourcesDir, "sources.list.d", "*"))
	for _, s := range append(sources, filepath.Join(sourcesDir, "sources.list")) {
		if st, err := os.Stat(s); err == nil && st.ModTime().After(newest) {
			newest = st.ModTime()
		}
	}
	return newest
}
