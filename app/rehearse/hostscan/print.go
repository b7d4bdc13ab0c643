package hostscan

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	"gyrum.ai/app/ui/text"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/words"
)

// ByteSize returns a size for people.
func ByteSize(n int64) string {
	if n < 1024 {
		return words.Count(int(n), "byte")
	}
	size, unit := float64(n)/1024, 0
	for ; size >= 1024 && unit < 3; unit++ {
		size /= 1024
	}
	return fmt.Sprintf("%.1f %ciB", size, "KMGT"[unit])
}

// maxShown is the number of entries that are printed for one application.
const maxShown = 30

// Print writes the comparison as text.
func (c *Comparison) Print(w io.Writer, style text.Style, o text.Options) {
	shown := 0
	for i, d := range c.Differences {
		if i == 0 || d.Application != c.Differences[i-1].Application {
			fmt.Fprintf(w, "\n%s\n", style.Bold(text.Clean(d.Application)))
			shown = 0
		}
		if shown++; shown == maxShown+1 && !o.Verbose {
			fmt.Fprintln(w, "  and more; --verbose lists them")
		} else if shown <= maxShown || o.Verbose {
			fmt.Fprintf(w, "  %s: %s\n", text.Clean(d.ID), text.Clean(d.Detail))
			if next := cmp.Or(d.Command, d.Advice); next != "" {
				fmt.Fprintf(w, "      %s\n", text.Clean(next))
			}
		}
	}
	fmt.Fprintln(w)
	if !o.Quiet {
		for _, d := range c.Accepted {
			fmt.Fprintf(w, "accepted %s: %s\n", text.Clean(d.ID), text.Clean(strings.TrimSpace(d.Reason)))
		}
		fmt.Fprint(w, style.List("accepted, but no longer different", c.Unused, true))
		fmt.Fprint(w, style.List("expected with the missing packages", c.WithPackages, o.Verbose))
		fmt.Fprint(w, style.List("covered by a backup", c.BackedUp, o.Verbose))
		fmt.Fprint(w, style.List("specific to this machine", c.OfMachine, o.Verbose))
		fmt.Fprint(w, style.List("installed only after a rebuild", c.OnlyRebuilt, o.Verbose))
		fmt.Fprintln(w, "not compared: package versions, uncommon kernel parameters, the order of firewall rules, deleted documentation, logs, caches, network file systems")
	}
	summary := words.Count(len(c.Differences), "difference") + " from a rebuilt host"
	if c.ExitCode() == drift.ExitError {
		summary = "incomplete comparison: " + summary + ", including failed queries"
	}
	if len(c.Accepted) > 0 {
		summary += fmt.Sprintf(", %d accepted", len(c.Accepted))
	}
	fmt.Fprintln(w, summary)
}
