package main

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"gyrum.ai/app/author/scaffold"
	"gyrum.ai/app/author/starter"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/evaluate"
	"gyrum.ai/engine/catalog/owntype"
	"gyrum.ai/internal/util/tool"
	"gyrum.ai/internal/util/words"
)

func newInitCmd(p *program) *cobra.Command {
	var update bool
	cmd := &cobra.Command{
		Use:   "init [DIR]",
		Short: "Create a catalog, or update gyrum's files in one",
		Long: `init creates a catalog in DIR. Without DIR, it uses --catalog or the working directory.
The catalog contains

  - a host record for this machine (or for --host) with an example role
  - catalog.yaml, with prune: true unless there are manifests
  - gyrum's definitions, with which "cue vet -c ." finds some errors without gyrum
  - schemas and settings for editors
  - pre-commit hooks and a check for CI
  - a .gitattributes that keeps git from converting line ends

The example changes nothing: gyrum check finds this machine in sync.

init does not overwrite files. If a file exists with other content, init writes nothing
and lists all such files; but it keeps an existing README.md, .gitignore, .gitattributes and
.yamlfmt. If the directory already has manifests in hosts/ or host-roles/, init adds only the
other files.

With --update, init replaces gyrum's definitions and schemas in DIR with those of this version,
and adds files that cue needs. If one of them was changed by hand, init changes nothing and
lists the changed files. It also generates the definitions of the catalog's custom types
again. The schemas include the values and constraints of the catalog's YAML
roles, so run it again after you change those. It replaces ci/check only if that is still
as gyrum 0.11.0 wrote it.`,
		Example: `  gyrum init catalog
  gyrum init catalog --host web-1
  gyrum init --update`,
		Args:              optionalArg("directory"),
		ValidArgsFunction: cobra.FixedCompletions(nil, cobra.ShellCompDirectiveFilterDirs),
		RunE: func(cmd *cobra.Command, args []string) error {
			dir := "."
			switch named := cmd.Flags().Changed("catalog"); {
			case named && len(args) == 1 && filepath.Clean(args[0]) != filepath.Clean(p.flags.catalog):
				return usage("the argument %s and --catalog %s are different directories; use only one of them", args[0], p.flags.catalog)
			case named:
				dir = p.flags.catalog
			case len(args) == 1:
				dir = args[0]
			}
			if err := catalog.CheckFormat(dir); err != nil {
				return err
			}
			if update {
				return p.updateCatalog(dir)
			}
			return p.initCatalog(dir)
		},
	}
	cmd.Flags().BoolVar(&update, "update", false, "update gyrum's definitions and schemas in the catalog to this version")
	return cmd
}

// exampleHost returns the name for the example host: that of --host or of this machine, or the word example if this machine's
// name is not valid for a host record.
func (p *program) exampleHost() (string, error) {
	name, err := p.hostName()
	if p.flags.host != "" && !catalog.IsHostName(name) {
		return "", usage("--host %s: a host's name is a DNS name: letters, digits and inner hyphens, at most 63 between dots", name)
	}
	if err != nil || !catalog.IsHostName(name) {
		return "example", nil
	}
	return name, nil
}

func (p *program) initCatalog(dir string) error {
	host, err := p.exampleHost()
	if err != nil {
		return err
	}
	result, err := starter.Init(dir, host, version)
	switch {
	case errors.Is(err, starter.ErrTaken):
		return fmt.Errorf("%s: %w; nothing was written. Move the files away, or choose another directory. To update the definitions in a "+
			"catalog, use gyrum init --update", dir, err)
	case err != nil && result != nil && len(result.Written) > 0:
		return fmt.Errorf("%s: %w; %s already written (%s). Fix the problem and run the same command again to complete the catalog",
			dir, err, words.Count(len(result.Written), "file"), strings.Join(result.Written, ", "))
	case err != nil:
		return err
	case p.flags.format.value == formatJSON:
		p.json(result)
		return nil
	}
	for _, f := range result.Kept {
		p.say("kept %s, which already exists", text.Clean(f))
	}
	if p.flags.verbose {
		for _, f := range result.Written {
			fmt.Fprintln(p.out, filepath.Join(dir, f))
		}
	}
	if p.flags.quiet {
		return nil
	}
	if len(result.Written) == 0 {
		fmt.Fprintf(p.out, "%s is already a complete catalog; nothing was written\n", text.Clean(dir))
		return nil
	}
	fmt.Fprintf(p.out, "created a catalog in %s: %s written\n", text.Clean(dir), words.Count(len(result.Written), "file"))
	in := ""
	if dir != "." {
		in = " --catalog " + tool.ShellQuote(dir)
	}
	next := []text.Row{{Name: "gyrum lint" + in, Text: "finds errors in the catalog"}}
	if result.Example {
		check := "gyrum check" + in
		if machine, err := engine.ShortHostName(); err != nil || machine != host {
			check += " --host " + host
		}
		next = append(next, text.Row{Name: check, Text: "compares this machine with it; changes nothing"},
			text.Row{Name: filepath.Join(dir, "host-roles/hello.yaml"), Text: "change absent to present here, and check shows a difference"})
	}
	fmt.Fprint(p.out, p.style().Explain(text.Page{Title: "next", Tables: []text.Table{{Rows: next}}}))
	return nil
}

// updateDefinitions replaces all definitions and schemas of a catalog, or none.
func updateDefinitions(dir string) (*starter.Result, error) {
	return starter.Update(dir, version, func() (map[string]string, error) { return owntype.Definitions(dir, &evaluate.Program{}) })
}

func (p *program) updateCatalog(dir string) error {
	result, err := updateDefinitions(dir)
	if err == nil && scaffold.HasSDK(dir) {
		err = scaffold.WriteSDK(dir)
	}
	switch {
	case errors.Is(err, starter.ErrNoCatalog):
		return fmt.Errorf("%s: %w; gyrum init %s creates one", dir, err, tool.ShellQuote(dir))
	case errors.Is(err, starter.ErrEdited):
		return fmt.Errorf("%s: %w; nothing was changed. Undo the changes, or delete the files so that gyrum writes them again", dir, err)
	case err != nil:
		return err
	case p.flags.format.value == formatJSON:
		p.json(result)
		return nil
	}
	for _, f := range result.Written {
		fmt.Fprintf(p.out, "updated %s\n", filepath.Join(dir, f))
	}
	for _, f := range result.Removed {
		fmt.Fprintf(p.out, "removed %s\n", filepath.Join(dir, f))
	}
	if len(result.Written)+len(result.Removed) == 0 {
		p.say("the definitions in %s are up to date", text.Clean(dir))
	}
	return nil
}
