package keeping

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"gyrum.ai/app/ui/filediff"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/internal/record/manualedit"
	"gyrum.ai/internal/util/words"
)

// ignoreDays is how long the offered ignore rule lasts.
const ignoreDays = 14

func count(edits int) string { return words.Count(edits, "manual edit") }

// Diffs returns all lines that a patch changes, by file. It hides what looks like a secret only in
// the lines around them, because the user must be able to read what enters the catalog.
func Diffs(files []manualedit.File) map[string][]string {
	all := map[string][]string{}
	for _, file := range files {
		if !filediff.IsText(file.Before) || !filediff.IsText(file.After) {
			all[file.Name] = []string{fmt.Sprintf("@@ not text: %d bytes in place of %d", len(file.After), len(file.Before))}
			continue
		}
		lines := filediff.Between(file.Before, file.After)
		hidden := slices.Clone(lines)
		filediff.HideSecrets(hidden)
		for i, line := range lines {
			if strings.HasPrefix(line, " ") {
				lines[i] = hidden[i]
			}
		}
		all[file.Name] = lines
	}
	return all
}

func (r *Run) printPatch(outcome *result, scope *ruleScope) {
	for _, id := range outcome.Kept {
		fmt.Fprintln(r.Out, "keep", text.Clean(id))
	}
	for _, file := range outcome.Files {
		fmt.Fprint(r.Out, r.Style.FileDiff(file.Name, outcome.Diffs[file.Name]))
	}
	if len(outcome.Effects) > 0 {
		fmt.Fprintln(r.Out, "the next apply will also change:")
		r.printEffects(outcome.Effects)
	}

	for _, refusal := range outcome.Refused {
		fmt.Fprintln(r.Out, r.Style.Wrapped(text.Clean("not kept: "+refusal.Resource+": "+refusal.Reason)))
		r.printEffects(refusal.Effects)
		if refusal.Role != "" {
			fmt.Fprintf(r.Out, "  to accept that, run the command again with --role %s\n", refusal.Role)
			fmt.Fprintf(r.Out, "  to keep it only here, make it a value, or give this host its own role:\n"+
				"    copy the file and the directory of %[1]s in host-roles to %[1]s-%[2]s,\n"+
				"    and write that name in the copy's role field,\n"+
				"    and under roles and values in the host's record\n", refusal.Role, r.Host)
			fmt.Fprintln(r.Out, "  until then, apply with --keep-edits")
		}
	}
	if len(outcome.Refused) > 0 {
		r.printIgnoreRules(outcome.Refused, scope)
	}
}

func (r *Run) printDoubts(kept []string, doubts map[string]string) {
	for _, id := range kept {
		if doubts[id] != "" {
			fmt.Fprintln(r.Out, "note:", text.Clean("--plain writes what may be a secret in "+doubts[id]+" of "+id+" to the catalog"))
		}
	}
}

func (r *Run) printEffects(effects []manualedit.Effect) {
	for _, effect := range effects {
		place := strings.TrimSpace(effect.Host + "  " + effect.Resource)
		change := effect.Change
		if change == "removed" {
			change = "no longer declared; an apply does not delete it"
		}
		fmt.Fprintf(r.Out, "  %s (%s)\n", text.Clean(place), text.Clean(change))
	}
}

// printIgnoreRules offers the rules that protect the refused edits from applies for some time.
func (r *Run) printIgnoreRules(refused []manualedit.Refusal, scope *ruleScope) {
	labels := scope.labels
	var where []string
	for _, name := range slices.Sorted(maps.Keys(labels)) {
		where = append(where, strconv.Quote(name)+": "+strconv.Quote(labels[name]))
	}
	until := time.Now().UTC().AddDate(0, 0, ignoreDays).Format(time.DateOnly)
	hosts := "every host"
	if len(where) > 0 {
		hosts = "the hosts with these labels"
	}

	const lead = "the next apply overwrites what is not kept; to leave it alone on %s for %d days, add to catalog.yaml:"
	fmt.Fprintln(r.Out, r.Style.Wrapped(fmt.Sprintf(lead, hosts, ignoreDays)))
	fmt.Fprintln(r.Out, "ignore:")
	for _, refusal := range refused {
		fmt.Fprintf(r.Out, "  - resource: %s\n    reason: Edited by hand on %s.\n    until: %q\n", strconv.Quote(refusal.Resource), r.Host, until)
		if len(where) > 0 {
			fmt.Fprintf(r.Out, "    where: {%s}\n", strings.Join(where, ", "))
		}
	}
	if len(scope.others) > 0 {
		fmt.Fprintf(r.Out, "# This also covers %s. To avoid that, give %s a label of its own.\n", text.SomeNames(scope.others), r.Host)
	}
}

func (r *Run) printWritten(outcome *result) {
	for _, ref := range outcome.Secrets {
		fmt.Fprintf(r.Out, "stored the new secret %s; the earlier one stays, but editing it does not change "+
			"this resource\n", text.Clean(ref))
	}
	for _, file := range outcome.Files {
		fmt.Fprintln(r.Out, "wrote", text.Clean(file.Name))
	}
}

func (r *Run) printVerdict(outcome *result, others int) {
	switch {
	case len(outcome.Differing) > 0:
		fmt.Fprintln(r.Out, "checked: these still differ from the catalog:")
		for _, id := range outcome.Differing {
			fmt.Fprintln(r.Out, "  "+text.Clean(id))
		}
	case len(outcome.Kept) > 0:
		fmt.Fprintf(r.Out, "kept %s of %s\n", count(len(outcome.Kept)), r.Host)
	case len(outcome.Refused) == 0:
		fmt.Fprintf(r.Out, "found no manual edit to keep on %s\n", r.Host)
	}
	if others > 0 {
		fmt.Fprintf(r.Out, "note: an apply would change %s; see %s\n", words.Count(others, "other resource"), r.CheckCommand)
	}
}
