package adoption

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"gyrum.ai/cmd/gyrum/internal/adopt/hostscan"
	"gyrum.ai/cmd/gyrum/internal/ui/text"
	"gyrum.ai/engine/adopt"
	"gyrum.ai/internal/tool"
)

var headings = []struct {
	reason adopt.Reason
	text   string
}{
	{adopt.Data, "data that needs a backup"}, {adopt.ThisMachine, "specific to this machine"},
	{adopt.Unsupported, "not supported"}, {adopt.Skipped, "for you to decide"},
}

// maxIDs is the largest number of ids in a printed command.
const maxIDs = 20

// Print lists omissions by reason. command is how the user adopts more, such as "gyrum ssh adopt web-1".
func Print(w io.Writer, omitted []adopt.Omission, command string) {
	for _, h := range headings {
		heading := "not adopted, " + h.text + ":\n"
		for _, o := range omitted {
			if o.Reason == h.reason {
				fmt.Fprintf(w, "%s  %s\n", heading, Describe(o, command))
				heading = ""
			}
		}
	}
}

// PrintReadable lists the files that may have brought a secret into the catalog.
func PrintReadable(w io.Writer, files []adopt.Readable) {
	if len(files) > 0 {
		fmt.Fprintln(w, "read these before you commit; they are private on the host or have a secret, and adopt cannot recognize every secret:")
	}
	for _, f := range files {
		fmt.Fprintln(w, "  "+text.Clean(f.In+" ("+f.Path+")"))
	}
}

// Describe words an omission on one line.
func Describe(o adopt.Omission, command string) string {
	line := o.What
	if o.Bytes > 0 {
		line += " (" + hostscan.ByteSize(o.Bytes) + ")"
	}
	if o.Detail != "" {
		line += ": " + o.Detail
	}
	if len(o.Adopt) > 0 && len(o.Adopt) <= maxIDs {
		words := []string{command}
		if o.Role != "" {
			words = append(words, "--role", o.Role)
		}
		for _, id := range o.Adopt {
			words = append(words, tool.ShellQuote(id))
		}
		line += "; " + strings.Join(words, " ") + " adds it"
	}
	return text.Clean(line)
}

// CheckPlain returns an error unless the arguments of adopt --plain are files.
func CheckPlain(things []string) error {
	isOther := func(id string) bool { return !strings.HasPrefix(id, "file:") }
	if len(things) == 0 || slices.ContainsFunc(things, isOther) {
		return errors.New("--plain takes only files that you name, such as file:/opt/app/run.sh")
	}
	return nil
}
