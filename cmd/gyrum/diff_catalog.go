package main

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"gyrum.ai/app/ui/exit"
	"gyrum.ai/app/ui/filediff"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/compare"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/advice"
	"gyrum.ai/internal/util/words"
)

const formatMarkdown = "markdown"

func newDiffCatalogCmd(p *program) *cobra.Command {
	format := choice{value: formatText, of: []string{formatText, formatJSON, formatMarkdown}}
	cmd := &cobra.Command{
		Use:   "diff-catalog A [B]",
		Short: "Compare two versions of a catalog, per host",
		Long: `diff-catalog compares each host's rendered manifests and catalog.yaml settings, such as
enforced roles, between two versions of a catalog. It contacts no host. Changes are grouped by
the hosts they affect.

A and B are directories or git revisions. B defaults to the working tree.

Exit codes: 0 no differences, 2 differences, 1 a catalog is invalid.`,
		Example: `  gyrum diff-catalog HEAD
  gyrum diff-catalog origin/main -o markdown
  gyrum diff-catalog old-catalog new-catalog`,
		Args:              countArgs(1, 2, "needs one or two versions of a catalog"),
		ValidArgsFunction: cobra.FixedCompletions(nil, cobra.ShellCompDirectiveFilterDirs),
		RunE: func(_ *cobra.Command, args []string) error {
			return p.diffCatalog(append(args, p.flags.catalog)[:2], format.value)
		},
	}
	cmd.Flags().VarP(&format, "output", "o", "output format")
	completeFlag(cmd, "output", cobra.FixedCompletions(format.of, cobra.ShellCompDirectiveNoFileComp))
	return cmd
}

func (p *program) diffCatalog(versions []string, format string) error {
	var both [2]*engine.Catalog
	for i, version := range versions {
		store, err := p.store() // each version adds its own custom types
		if err != nil {
			return err
		}
		defer store.Close()
		c, done, err := filediff.OpenVersion(p.flags.catalog, version, store)
		if err != nil {
			return err
		}
		defer done()
		both[i] = c
	}
	result := compare.Catalogs(both[0].Catalog, both[1].Catalog)
	switch format {
	case formatJSON:
		p.json(result)
	case formatMarkdown:
		p.out.filter.Tabs = true // a code block has no escapes
		fmt.Fprint(p.out, markdownChanges(result))
	default:
		fmt.Fprint(p.out, textChanges(result))
	}
	switch {
	case len(result.Invalid) > 0:
		return fmt.Errorf("%s left out, because a catalog has errors for them: %s; gyrum lint lists the errors",
			words.Count(len(result.Invalid), "host"), someHosts(result.Invalid))
	case len(result.Groups) > 0:
		return exit.With(drift.ExitDrift, nil)
	}
	return nil
}

// someHosts returns the names of hosts, or the first of many.
func someHosts(names []string) string { return advice.Some(names, 8) }

// marks has the signs for the kinds of changes.
var marks = map[string]string{compare.Added: "+", compare.Removed: "-", compare.Changed: "~"}

func textChanges(r compare.Result) string {
	var b strings.Builder
	fmt.Fprintln(&b, summaryOfChanges(r))
	for _, g := range printedGroups(r) {
		fmt.Fprintf(&b, "\n%s: %s\n", words.Count(len(g[0].hosts), "host"), someHosts(g[0].hosts))
		for _, c := range g {
			fmt.Fprintf(&b, "  %s %s", marks[c.Change.Change], text.Clean(c.ID))
			if c.Role != "" {
				fmt.Fprintf(&b, " (%s)", c.Role)
			}
			if fields := changedFields(c.Change); fields != "" {
				fmt.Fprintf(&b, ": %s", text.Clean(fields))
			}
			b.WriteByte('\n')
			for _, l := range text.DiffLines(c.lines()) {
				fmt.Fprintf(&b, "      %s\n", l)
			}
		}
	}
	return b.String()
}

func summaryOfChanges(r compare.Result) string {
	hosts := map[string]bool{}
	for _, g := range r.Groups {
		for _, h := range g.Hosts {
			hosts[h] = true
		}
	}
	return fmt.Sprintf("%s changed, %d the same", words.Count(len(hosts), "host"), r.Same)
}

// changedFields describes the fields of a change in one line.
func changedFields(c compare.Change) string {
	var out []string
	for _, f := range c.Fields {
		switch {
		case isContentField(f.Name):
			if len(out) == 0 || out[0] != "content" {
				out = append([]string{"content"}, out...)
			}
		case len(f.From)+len(f.To) > 100:
			out = append(out, f.Name)
		default:
			out = append(out, fmt.Sprintf("%s %s to %s", f.Name, cmp.Or(string(f.From), "(none)"), cmp.Or(string(f.To), "(none)")))
		}
	}
	return catalog.Conceal(strings.Join(out, ", "))
}

// markdownChanges returns the differences as a comment for a merge request.
func markdownChanges(r compare.Result) string {
	var b strings.Builder
	fmt.Fprintf(&b, "**%s**\n", summaryOfChanges(r))
	for _, g := range printedGroups(r) {
		hosts := g[0].hosts
		fmt.Fprintf(&b, "\n<details open><summary>%s: %s</summary>\n\n```diff\n",
			words.Count(len(hosts), "host"), someHosts(hosts))
		for _, c := range g {
			sign := marks[c.Change.Change]
			if c.Change.Change == compare.Changed {
				sign = "#"
			}
			fmt.Fprintln(&b, strings.TrimSpace(strings.Join([]string{sign, c.ID, changedFields(c.Change)}, " ")))
			// The size of a comment is limited.
			lines, remark := filediff.Limited(c.lines(), "gyrum diff-catalog without -o markdown")
			if remark != "" {
				lines = append(lines, remark)
			}
			for _, l := range lines {
				fmt.Fprintln(&b, strings.ReplaceAll(l, "```", "` ` `"))
			}
		}
		b.WriteString("```\n\n</details>\n")
	}
	return b.String()
}
