package rebuild

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/rehearse/watched"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/words"
)

// Print writes the report as text. With o.Quiet, it has only the failed steps and the summary.
func (r *Report) Print(w io.Writer, style text.Style, o text.Options) {
	var total time.Duration
	for _, s := range r.Steps {
		if total += s.Duration; !o.Quiet || s.Exit != drift.ExitOK {
			r.printStep(w, style, s, o)
		}
	}
	if !o.Quiet {
		var local []Remark
		for _, ref := range r.LocalSecrets {
			local = append(local, Remark{ref, "only this machine has it; keep a backup"})
		}
		printRemarks(w, style, "secrets outside the catalog", local)
		printRemarks(w, style, "stand-ins for missing secrets", r.StandIns)
		isSkipped := func(x Remark) bool { return slices.Contains(r.Skipped, x.Subject) }
		printRemarks(w, style, "not verified", slices.DeleteFunc(slices.Clone(r.NotShown), isSkipped))
		printRemarks(w, style, "skipped or failing", slices.DeleteFunc(slices.Clone(r.NotShown), func(x Remark) bool { return !isSkipped(x) }))
		fmt.Fprintln(w)
	}
	summary := "rebuilt: every step passed"
	if r.Result == Failed {
		summary = fmt.Sprintf("not rebuilt: the step %q failed", r.FailedStep)
	} else if r.Result == Partial {
		gaps := []string{fmt.Sprint(len(r.Skipped), " skipped or failing"), fmt.Sprint(len(r.NotShown)-len(r.Skipped), " not verified"), words.Count(len(r.StandIns), "stand-in"),
			words.Count(len(r.LocalSecrets), "secret") + " outside the catalog"}
		summary = "rebuilt in part: " + strings.Join(slices.DeleteFunc(gaps, func(gap string) bool { return strings.HasPrefix(gap, "0 ") }), ", ")
	}
	fmt.Fprintf(w, "%s, host %s, %s\n", summary, text.Clean(r.Host), text.Duration(total))
	if r.Comparison != nil && r.unfinishedApply() != nil {
		fmt.Fprintln(w, "\nThe comparison is with the system that the failed apply left. Some differences may explain the failure, and others follow from it.")
	}
	if !o.Quiet {
		watched.Print(w, r.Reads, o.Verbose)
	}
	if r.Comparison != nil {
		r.Comparison.Print(w, style, o)
	}
}

func (r *Report) printStep(w io.Writer, style text.Style, s *Step, o text.Options) {
	failed, status := s.Exit != drift.ExitOK, "ok"
	if failed {
		status = "FAILED"
	}
	line := fmt.Sprintf("%-6s %-13s %8s  %s", status, s.Name, text.Duration(s.Duration), text.Clean(r.detail(s)))
	fmt.Fprintln(w, strings.TrimSpace(line))
	if s.Name == stepBase && o.Verbose {
		fmt.Fprint(w, style.List("sources", r.Base.Sources, true))
	}
	if !failed && (s.Executed == nil || !o.Verbose) {
		return
	}
	if s.Executed != nil {
		results := style.NewResultPrinter(s.Executed.Items)
		for _, it := range s.Executed.Items {
			if o.Verbose || s.Name == stepAgain || it.Result == nil || it.Result.Status != drift.Applied {
				fmt.Fprint(w, results.Item(it))
			}
		}
		if s.After.ExitCode() != drift.ExitOK || len(s.After.Broken()) > 0 {
			fmt.Fprint(w, style.Verdict(s.Executed, s.After, text.Options{Quiet: !o.Verbose && s.Exit != drift.ExitDrift}))
		}
	} else if s.After != nil {
		for _, f := range drift.Findings(s.After.Items) {
			fmt.Fprintf(w, "  %s\n", text.Clean(f.Text))
		}
	}
	for _, f := range s.Findings {
		fmt.Fprintf(w, "  %s\n", text.Clean(f.Text))
		for _, line := range f.Log {
			fmt.Fprintf(w, "      %s\n", text.FileLine(line))
		}
	}
	for line := range strings.Lines(s.Error) {
		fmt.Fprintf(w, "  %s\n", text.Clean(strings.TrimRight(line, "\n")))
	}
}

func (r *Report) detail(s *Step) string {
	switch {
	case s.Name == stepBase && r.Base.Path == "" && r.Base.Cached:
		return r.Base.Release + ", cached"
	case s.Name == stepBase:
		return r.Base.Release + ", from " + cmp.Or(r.Base.Path, "mmdebstrap")
	case s.isEmpty:
		return "no unit declares one"
	case s.Executed != nil:
		return words.Count(len(s.applied()), "action")
	case s.After != nil:
		return words.Count(s.After.Stats.ResourcesChecked, "resource")
	}
	return ""
}

func printRemarks(w io.Writer, style text.Style, title string, all []Remark) {
	if len(all) > 0 {
		fmt.Fprintf(w, "\n%s\n", style.Bold(title+":"))
	}
	for _, r := range all {
		fmt.Fprintf(w, "  %s: %s\n", text.Clean(r.Subject), text.Clean(r.Text))
	}
}
