package main

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/findings"
	"gyrum.ai/internal/util/words"
)

func newPinCmd(p *program) *cobra.Command {
	var o catalog.PinOptions
	cmd := &cobra.Command{
		Use:   "pin [ROLE...]",
		Short: "Look up the commits and digests that resources need, and write them",
		Long: `pin fills in the commit of a git resource from its ref, which is a branch or tag, and the
sha256 of a download or package from its url. For an apt_source with key_url, it saves the
key in the role's files directory and writes key_sha256. It keeps comments and layout.
If the field is a value, pin writes it beside the value that selects the version, such as
in a host's record.

pin records in pins.lock what it has resolved each pin from, and resolves a pin again if you
have changed its url or ref. It leaves other pins alone. With --update, it resolves all again,
and shows and writes those that have moved. Add --check to only see them.

pin contacts the servers from this machine and trusts what they send, so review the result
before you commit it. Checks and applies never resolve anything.

Exit codes: 0 written or up to date, 1 something could not be pinned, or --check found a change.`,
		Example: `  gyrum pin
  gyrum pin --update --check    # what has moved?
  gyrum pin --update app`,
		RunE: func(cmd *cobra.Command, args []string) error {
			o.Roles, o.Env = args, p.callerEnv
			pin := func(c *engine.Catalog, _ []string) error {
				if !o.Update {
					for _, f := range c.UnrecordedPins(args...) {
						p.say("%s", text.Clean(f.String()))
					}
				}
				result, err := c.Pin(cmd.Context(), o)
				if err != nil {
					return err
				}
				return p.printPins(result, o)
			}
			return runWith(p.openCatalog, pin)(cmd, args)
		},
	}
	cmd.Flags().BoolVar(&o.Update, "update", false, "resolve existing pins again, and show what has moved")
	cmd.Flags().BoolVar(&o.Check, "check", false, "write nothing, and fail if a pin is missing or would change")
	return cmd
}

func (p *program) printPins(result *catalog.PinResult, o catalog.PinOptions) error {
	if len(result.Findings) > 0 {
		if err := findings.Write(p.out, formatText, p.flags.catalog, result.Findings); err != nil {
			return err
		}
	}
	failed, changed := 0, 0
	for _, c := range result.Changes {
		fmt.Fprintf(p.out, "%s:%d: %s\n", text.Clean(c.At.File), c.At.Line, text.Clean(c.Source))
		switch {
		case c.Err != nil:
			failed++
			fmt.Fprintf(p.out, "  error: %s\n", text.Clean(c.Err.Error()))
			continue
		case c.Old == "" || c.Old == c.New:
			fmt.Fprintf(p.out, "  + %s: %s\n", c.Field, c.New)
		default:
			fmt.Fprintf(p.out, "  - %s: %s\n  + %[1]s: %[3]s\n", c.Field, c.Old, c.New)
		}
		changed++
		if c.Warning != "" {
			fmt.Fprintf(p.out, "  note: %s\n", text.Clean(c.Warning))
		}
	}

	if len(result.InCUE) > 0 {
		p.say("pin does not read or edit roles in CUE: %s", strings.Join(result.InCUE, ", "))
	}
	switch {
	case changed > 0 && !o.Check:
		p.say("wrote %s", words.Count(changed, "pin"))
	case o.Update:
		p.say("%s still current", words.Count(result.Unchanged, "pin"))
	case failed+changed+len(result.Findings) == 0:
		p.say("found %s and none is missing; --update resolves them again", words.Count(result.Unchanged, "pin"))
	}
	switch {
	case failed > 0 && o.Check:
		return fmt.Errorf("%s cannot stay as written", words.Count(failed, "pin"))
	case failed > 0:
		return fmt.Errorf("%s could not be written", words.Count(failed, "pin"))
	case len(result.Findings) > 0:
		return fmt.Errorf("%s kept parts of the catalog from being pinned", words.Count(len(result.Findings), "error"))
	case changed > 0 && o.Check:
		return fmt.Errorf("%s would change; run the command without --check", words.Count(changed, "pin"))
	}
	return nil
}
