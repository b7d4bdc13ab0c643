package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"gyrum.ai/app/fleet/publish"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/evaluate"
	"gyrum.ai/engine/catalog/findings"
	"gyrum.ai/engine/catalog/lint"
	"gyrum.ai/internal/util/words"
)

func newLintCmd(p *program) *cobra.Command {
	format := choice{value: formatText, of: findings.Formats()}
	var fix bool
	var o lint.Options
	cmd := &cobra.Command{
		Use:   "lint",
		Short: "Find errors and likely problems in a catalog, and fix simple ones",
		Long: `lint lists all errors that validate lists. It also warns about things that are allowed
but probably wrong, such as unused files, an order of resources that needs a second
apply, commands without a reason, and changed roles with an unchanged version.
"gyrum explain RULE" describes each rule. lint does not check the layout of manifests;
use yamlfmt (https://github.com/google/yamlfmt) for that. gyrum init sets it up.

With --fix, lint fixes what has only one solution. It raises the version of a changed role,
lists a host's new role in catalog.yaml, and adds a role to a host if another role of the
host requires it. It rewrites forms that cue vet does not accept (.yml, enabled: yes,
mode: 0640), quotes ambiguous words, and corrects the modes of files. It changes only
what it would report without --fix, keeps comments, and lists the other findings.

To find changed roles, lint compares their resources with the git commit HEAD, or with
the commit before it if nothing has changed since HEAD. In CI, name the branch into which
the change will be merged: --since origin/main compares with the merge base.

In git's pre-commit hook, lint without --fix judges what the commit will contain.

With -q, lint leaves out warnings, and they do not affect the exit code. Neither do those
of the rules silent-slip, earlier-export, unconfigured-package, no-alerts,
unrecorded-pin and untracked-file.

Exit codes: 0 no findings, 1 findings.`,
		Example: `  gyrum lint
  gyrum lint --fix
  gyrum lint --since origin/main -o github`,
		Args: noArgs,
		RunE: runWith(p.openCatalog, func(c *engine.Catalog, _ []string) error { return p.lint(c, fix, o, format.value) }),
	}
	cmd.Flags().BoolVar(&fix, "fix", false, "fix what has only one solution, and list the rest")
	cmd.Flags().StringVar(&o.Since, "since", "", "compare roles with this git `REVISION` (default HEAD)")
	cmd.Flags().VarP(&format, "output", "o", "format of the findings")
	completeFlag(cmd, "output", cobra.FixedCompletions(format.of, cobra.ShellCompDirectiveNoFileComp))
	return cmd
}

func (p *program) lint(c *engine.Catalog, fix bool, o lint.Options, format string) error {
	if fix {
		changed, err := lint.Fix(c.Catalog, o.Since)
		for _, name := range changed {
			p.say("fixed %s", text.Clean(name))
		}
		if err != nil {
			return err
		}
	}
	found, err := lintFindings(c, o)
	index := hookIndex(p.callerEnv)
	judgesCommit := index != "" && !fix
	if judgesCommit && err == nil {
		found, err = p.lintStaged(c, index, o, found)
	}
	switch {
	case errors.Is(err, lint.ErrRevision):
		return usage("--since: %w", err)
	case err != nil:
		return err
	}
	if p.flags.quiet {
		found = slices.DeleteFunc(found, func(f catalog.Finding) bool { return f.Severity == catalog.SeverityWarn })
	}
	if err := findings.Write(p.out, format, p.flags.catalog, found, lint.Rules()...); err != nil {
		return err
	}
	if fix {
		p.explainLinks(c.Root(), found)
	}
	advice := []string{lint.RuleSlip, catalog.RuleEarlier, catalog.RuleUntracked, catalog.RuleUnrecorded,
		"unconfigured-package", catalog.RuleNoAlerts}
	isAdvice := func(f catalog.Finding) bool { return slices.Contains(advice, f.Rule) }
	found = slices.DeleteFunc(found, isAdvice)
	if n := len(found); n > 0 {
		return fmt.Errorf("%s in the catalog %s", words.Count(n, "finding"), p.flags.catalog)
	}
	return nil
}

func lintFindings(c *engine.Catalog, o lint.Options) ([]catalog.Finding, error) {
	found, err := lint.Catalog(c.Catalog, o)
	found = append(found, c.UnrecordedPins()...)
	return slices.Concat(found, c.PluginFindings(), c.ReviewFindings(), publish.SignersFindings(c.Root())), err
}

// hookIndex returns the index that git gives to the hooks of a commit, or "" outside of them.
func hookIndex(env []string) string {
	for _, variable := range env {
		if index, ok := strings.CutPrefix(variable, "GIT_INDEX_FILE="); ok {
			return index
		}
	}
	return ""
}

// lintStaged returns the findings of the commit that git is making from an index. inDirectory has
// those of the working directory, of which only the ones about files that git lacks are kept.
func (p *program) lintStaged(c *engine.Catalog, index string, o lint.Options,
	inDirectory []catalog.Finding) ([]catalog.Finding, error) {
	dir, err := os.MkdirTemp("", "gyrum-staged-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	isWritten, lacking, err := c.Staged(index, dir)
	if !isWritten {
		return inDirectory, err
	}

	staged, err := p.openCatalogIn(dir)
	if errors.Is(err, catalog.ErrNoCatalog) { // git tracks no manifest yet
		return append(inDirectory, lacking...), nil
	}
	if err != nil {
		return nil, err
	}
	defer staged.Close()
	staged.SetEvaluator(evaluate.Fresh(staged.Evaluator()))
	o.Checkout = c.Root()
	found, err := lintFindings(staged, o)

	for _, f := range inDirectory {
		if f.Rule == catalog.RuleIgnored {
			found = append(found, f)
			lacking = slices.DeleteFunc(lacking, func(other catalog.Finding) bool { return other.Pos == f.Pos })
		}
	}
	return append(found, distinctFindings(lacking)...), err
}

// explainLinks names the files with findings that --fix has left alone because they are symlinks.
func (p *program) explainLinks(dir string, found []catalog.Finding) {
	var names []string
	for _, f := range found {
		names = append(names, f.Pos.File)
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		info, err := os.Lstat(filepath.Join(dir, name))
		isLink := err == nil && info.Mode()&os.ModeSymlink != 0
		if isLink && name != "" {
			p.say("%s was not fixed, because --fix follows no symlink; edit the file that it leads to", text.Clean(name))
		}
	}
}
