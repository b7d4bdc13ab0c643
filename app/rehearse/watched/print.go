package watched

import (
	"fmt"
	"io"

	"gyrum.ai/app/rehearse"
	"gyrum.ai/app/ui/text"
)

// shownFiles is the number of files that are listed for one service without --verbose.
const shownFiles = 8

// Print writes a report as text. It writes nothing if there is nothing to do.
func Print(w io.Writer, r *rehearse.ReadsReport, verbose bool) {
	if r == nil {
		return
	}
	if r.Unavailable != "" {
		fmt.Fprintf(w, "\nNot recorded: which files the services read, because %s.\n", text.Clean(r.Unavailable))
	}
	for _, unit := range r.NotRestarted {
		fmt.Fprintf(w, "\n%s failed when it was started again in the copy, so it may read more files than were recorded.\n", text.Clean(unit))
	}
	for _, m := range r.MissingInputs {
		action := "Add this line to its resource"
		if m.HasField {
			action = "Add these entries to the list in its resource"
		}
		fmt.Fprintf(w, "\n%s reads declared files that are not its inputs, so their changes do not reach it.\n  %s (%s):\n      %s\n",
			text.Clean(m.Unit), action, text.Clean(m.Position), text.Clean(m.Line))
	}
	for _, u := range r.Unprovided {
		fmt.Fprintf(w, "\n%s reads files that neither a package nor the catalog provides:\n", text.Clean(u.Unit))
		for i, file := range u.Files {
			if i == shownFiles && !verbose {
				fmt.Fprintf(w, "      and %d more (-v lists them)\n", len(u.Files)-i)
				break
			}
			fmt.Fprintf(w, "      %s\n", text.Clean(file))
		}
		if u.Command == "" {
			fmt.Fprintln(w, "  Declare what installs them, such as a git or download resource, or back them up.")
		} else {
			fmt.Fprintf(w, "  To declare them: %s\n", text.Clean(u.Command))
		}
	}
}
