package main

import (
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"gyrum.ai/app/author/starter"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine/catalog/evaluate"
	"gyrum.ai/engine/catalog/owntype"
	"gyrum.ai/internal/util/words"
)

func newPluginExportCmd(p *program) *cobra.Command {
	var check bool
	cmd := &cobra.Command{
		Use:   "export",
		Short: "Generate the metadata of custom types",
		Long: `export reads plugin.cue and type.cue of each custom type in plugins/x_<type>/. It generates
plugin.json with the module digests, type.json, and the definitions for cue vet.

Run it after changing these files or a module. The type's build script does this.

The definitions for cue vet must all be of one version of gyrum. If the catalog has those of
another version, export leaves them alone until a type.cue changes. It then replaces all of
them, as gyrum init --update does.

Exit codes: 0 written or up to date, 1 --check found a file out of date.`,
		Args: noArgs,
		RunE: func(*cobra.Command, []string) error {
			changed, err := p.exportTypes(check)
			if err != nil {
				return err
			}
			word := "wrote"
			if check {
				word = "out of date"
			}
			for _, name := range changed {
				fmt.Fprintf(p.out, "%s  %s\n", word, name)
			}
			const mixed = "the definitions for cue vet are not all of one version of gyrum: run gyrum init --update"
			isMixed := starter.HasMixedDefinitions(p.flags.catalog)
			switch {
			case check && isMixed:
				return errors.New(mixed)
			case isMixed:
				p.say(mixed)
			case check && len(changed) > 0:
				return fmt.Errorf("%s out of date: run gyrum plugin export", words.Count(len(changed), "file"))
			case len(changed) == 0:
				p.say("the exported files are up to date")
			}
			return nil
		},
	}
	cmd.Flags().BoolVar(&check, "check", false, "write nothing, and fail if a file is out of date")
	return cmd
}

// exportTypes exports the custom types, and returns the files that differ. It updates all definitions if a type needs that.
func (p *program) exportTypes(check bool) ([]string, error) {
	dir := p.flags.catalog
	changed, err := owntype.Export(dir, &evaluate.Program{}, check)
	if !errors.Is(err, owntype.ErrOtherDefinitions) {
		return changed, err
	}
	if check {
		return append(changed, "cue.mod"), nil
	}
	updated, err := updateDefinitions(dir)
	if errors.Is(err, starter.ErrEdited) {
		p.say("did not update the definitions for cue vet: %s. Undo the changes or delete the files, and run this command again", text.Clean(err.Error()))
		return changed, nil
	}
	if err != nil {
		return changed, err
	}
	rest, err := owntype.Export(dir, &evaluate.Program{}, false)
	changed = slices.Concat(changed, updated.Written, rest)
	slices.Sort(changed)
	return slices.Compact(changed), err
}
