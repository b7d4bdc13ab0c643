package main

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"gyrum.ai/app/change"
	"gyrum.ai/app/change/local"
	"gyrum.ai/app/ui/filediff"
	"gyrum.ai/app/ui/term"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine"
	"gyrum.ai/internal/system/own"
	"gyrum.ai/internal/util/tool"
)

// commonFlags are the flags of every command.
type commonFlags struct {
	catalog  string
	host     string
	format   choice
	stateDir string
	cacheDir string
	noCache  bool
	noColor  bool
	quiet    bool
	verbose  bool
	image    bool // only check and apply have it

	catalogGiven, stateDirGiven bool
}

// The values of --output.
const (
	formatText = "text"
	formatJSON = "json"
)

// choice is a flag with a fixed set of values.
type choice struct {
	value string
	of    []string
}

// String returns the value.
func (c *choice) String() string { return c.value }

// Set sets the value from the command line.
func (c *choice) Set(s string) error {
	if !slices.Contains(c.of, s) {
		return fmt.Errorf("choose one of %s", strings.Join(c.of, ", "))
	}
	c.value = s
	return nil
}

// Type returns the name of the value in the help.
func (c *choice) Type() string { return strings.Join(c.of, "|") }

func (c *commonFlags) add(cmd *cobra.Command, getenv func(string) string) {
	c.format = choice{value: formatText, of: []string{formatText, formatJSON}}
	catalog := cmp.Or(getenv("GYRUM_CATALOG"), ".")
	f := cmd.PersistentFlags()
	f.StringVar(&c.catalog, "catalog", catalog, "`DIR` with hosts/ and host-roles/; $GYRUM_CATALOG sets the default")
	f.StringVar(&c.host, "host", "", "`NAME` of the host record to use (without ssh, this machine's short name in lower case)")
	f.VarP(&c.format, "output", "o", "output format")
	f.StringVar(&c.stateDir, "state-dir", engine.DefaultStateDir, "`DIR` with the journal of applies")
	f.StringVar(&c.cacheDir, "cache-dir", "", "`DIR` for compiled plugins (/var/cache/gyrum for root, otherwise the user's cache directory)")
	f.BoolVar(&c.noCache, "no-cache", false, "do not use a cache")
	f.BoolVar(&c.noColor, "no-color", false, "disable color; same as setting NO_COLOR")
	f.BoolVarP(&c.quiet, "quiet", "q", false, "print only errors and the summary")
	f.BoolVarP(&c.verbose, "verbose", "v", false, "also print every reason, resources in sync, and diagnostics")
}

func (p *program) state() local.State { return local.State(p.flags.stateDir) }

// findHost fills in what a command about this host was not told. Outside a catalog, it uses the one that the units use.
func (p *program) findHost(cmd *cobra.Command) {
	if !cmd.Flags().Changed("catalog") && p.getenv("GYRUM_CATALOG") == "" && !local.IsCatalog(p.flags.catalog) {
		p.flags.catalog = cmp.Or(p.state().Catalog(), p.flags.catalog)
	}
	if p.flags.host == "" && (cmd.Name() != "bootstrap" || p.getenv(bootstrapHost) == "") {
		p.flags.host = p.state().Host(p.flags.catalog)
	}
}

// checkCallersCatalog refuses a catalog that only $GYRUM_CATALOG names, if the program runs as root and another user could have
// made the folder. Whoever chooses the catalog chooses what root runs, and sudo can be told to keep the caller's variables.
func (p *program) checkCallersCatalog(cmd *cobra.Command) error {
	if os.Geteuid() != 0 || p.getenv("GYRUM_CATALOG") == "" || cmd.Flags().Changed("catalog") {
		return nil
	}
	dir, err := filepath.Abs(p.flags.catalog)
	if err == nil {
		err = local.CheckOwners(dir)
	}
	if err != nil {
		return fmt.Errorf("$GYRUM_CATALOG: %w; as root, name this catalog with --catalog", err)
	}
	return nil
}

// named returns the users whose files and folders the program accepts where somebody names one: also those of the user behind
// sudo.
func (p *program) named() own.Trust {
	trust := own.Gyrum()
	if uid, err := strconv.ParseUint(p.getenv("SUDO_UID"), 10, 32); err == nil && os.Geteuid() == 0 {
		trust = append(trust, uint32(uid))
	}
	return trust
}

// hostName returns the name of the host record to use.
func (p *program) hostName() (string, error) {
	return engine.HostName(p.flags.catalog, p.flags.host)
}

// cacheDir returns the cache folder, or "" if no cache is used.
func (p *program) cacheDir() string {
	switch {
	case p.flags.noCache:
		return ""
	case p.flags.cacheDir != "":
		return p.flags.cacheDir
	case os.Geteuid() == 0:
		return "/var/cache/gyrum"
	}
	dir, err := os.UserCacheDir()
	if err != nil {
		return ""
	}
	return filepath.Join(dir, "gyrum")
}

// style returns how text is printed on standard output.
func (p *program) style() text.Style {
	return text.Style{
		Color: !p.flags.noColor && term.Color(p.out.f, p.getenv),
		ASCII: !term.UTF8(p.getenv),
		Width: term.Width(p.out.f),
		Log:   !term.IsTerminal(p.out.f) && !p.reachesTerminal && !p.flags.verbose,

		ColourMark: p.out.filter.ColourMark(),
		Commands:   p.flags.verbose,
	}
}

// progress returns the line that shows progress. It is nil if standard error is not a terminal.
func (p *program) progress() *term.Progress {
	if p.flags.quiet || p.getenv("TERM") == "dumb" || !term.IsTerminal(p.err.f) {
		return nil
	}
	return term.NewProgress(p.err.f, func() int { return term.Width(p.err.f) })
}

// selectionFlags are the flags of check and apply that select resources and show their differences.
type selectionFlags struct {
	change.Selection
	diffFlags
	// restores is as for filediff.OfPlan.
	restores bool
	// edited is that of filediff.Detail.
	edited []string
	// isApply marks the plan of an apply, and accessProblems counts the dropped access that still works.
	isApply        bool
	accessProblems int
}

type diffFlags struct {
	diff bool
	// showPrivate lets diff show files that not every user of the host may read, even if root's terminal does not show them.
	showPrivate bool
}

func (s *selectionFlags) add(p *program, cmd *cobra.Command) {
	p.addSelection(cmd, &s.Selection)
	s.diffFlags.add(cmd)
}

func (d *diffFlags) add(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&d.diff, "diff", false, "show all changed lines of files, with their context; secrets are never shown")
	cmd.Flags().BoolVar(&d.showPrivate, "show-private", false, "let --diff show files that are not world-readable; the default for root at a "+
		"terminal")
}

// detail returns what a plan shows of files if it is printed to out.
func (d *diffFlags) detail(out *output) filediff.Detail {
	return filediff.Detail{Whole: d.diff, Private: d.showPrivate, Terminal: term.IsTerminal(out.f),
		Columns: term.Width(out.f)}
}

// addSelection adds only the flags that select resources.
func (p *program) addSelection(cmd *cobra.Command, s *change.Selection) {
	f := cmd.Flags()
	f.StringArrayVar(&s.Only, "only", nil, "use only this `ROLE|TYPE|ID` (can be repeated; a list such as nginx,docker works too)")
	f.StringArrayVar(&s.Skip, "skip", nil, "skip this `ROLE|TYPE|ID` (can be repeated)")
	f.StringArrayVar(&s.Ignore, "ignore", nil, "ignore the resource with this `ID` (can be repeated)")
	f.StringArrayVar(&s.Rerun, "rerun", nil, "plan to run the command, or to restart the unit, with this `ID` even if that is not due (can be repeated)")
	completeFlag(cmd, "only", p.completeSelection)
	completeFlag(cmd, "skip", p.completeSelection)
}

// commandLine returns a command about the same catalog and host as this one, for the user to copy.
func (p *program) commandLine(command, host string, args ...string) string {
	return p.caller.commandLine(p, command, host, args)
}

// quoted returns words as a shell must get them.
func quoted(words []string) (out []string) {
	for _, w := range words {
		out = append(out, tool.ShellQuote(text.Clean(w)))
	}
	return out
}
