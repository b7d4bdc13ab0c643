package main

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"gyrum.ai/app/author/typeset"
	"gyrum.ai/engine/plugin"
	"gyrum.ai/internal/util/words"
)

func newPluginVerifyCmd(p *program) *cobra.Command {
	return &cobra.Command{
		Use:   "verify [TYPE...]",
		Short: "Check the digests of plugins against gyrum.lock",
		Long: `verify computes the digests of both modules of each type, and compares them with the
type's manifest and with the catalog's gyrum.lock. For the custom types it also
checks that the exported files match their sources, that there is an accepted decision
record, and that the modules are signed if gyrum.lock has keys.

Exit codes: 0 all types can be used, 1 a type cannot be used.`,
		Example:           "  gyrum plugin verify\n  gyrum plugin verify x_note -o json",
		ValidArgsFunction: p.completeTypes,
		RunE:              runWith(p.types, p.verify),
	}
}

func (p *program) verify(set *typeset.Set, types []string) error {
	names := set.Names()
	for _, typ := range types {
		if !slices.Contains(names, typ) {
			return usage("type %s: %w%s", typ, plugin.ErrNoPlugin, orOneOf(typ, names))
		}
	}
	all := []typeset.Verified{}
	bad := 0
	for _, name := range names {
		if len(types) > 0 && !slices.Contains(types, name) {
			continue
		}
		v := set.Verify(name)
		if len(v.Problems) > 0 {
			bad++
		}
		all = append(all, v)
	}
	p.print(all, func() {
		for _, v := range all {
			p.printVerdict(v)
		}
	})
	if bad > 0 {
		return errors.New(words.Count(bad, "type") + " cannot be used")
	}
	return nil
}

func (p *program) printVerdict(v typeset.Verified) {
	word := "ok"
	if len(v.Problems) > 0 {
		word = "refused"
	}
	fmt.Fprintf(p.out, "%-14s %-8s %s  observe %s  apply %s\n", v.Type, word, v.Origin, shortDigest(v.Observe), shortDigest(v.Apply))
	for _, file := range slices.Sorted(maps.Keys(v.Signed)) {
		fmt.Fprintf(p.out, "  %s: signed by %s\n", file, v.Signed[file])
	}
	if v.Note != "" {
		fmt.Fprintf(p.out, "  %s\n", v.Note)
	}
	for _, why := range v.Problems {
		fmt.Fprintf(p.out, "  %s\n", why)
	}
}
