package adopt

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"gyrum.ai/app/discover"
	"gyrum.ai/app/rehearse/hostscan"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/internal/util/tool"
)

var headings = []struct {
	reason discover.Reason
	text   string
	// step is what the owner does about the list, as a format for text.
	step string
}{
	{discover.Data, "data that needs a backup", "back up what is listed as %q"},
	{discover.ThisMachine, "specific to this machine", "on a rebuilt host, set up by hand what you need of the list %q"},
	{discover.Unsupported, "not supported", "declare by hand what you need of the list %q"},
	{discover.Skipped, "for you to decide", "add your own changes from the list %q, or a rebuilt host lacks them"},
}

// maxIDs is the largest number of ids that one omission adds to a printed command.
const maxIDs = 20

// Print lists omissions by reason. command is how the user adopts more, such as "gyrum ssh adopt web-1".
func Print(w io.Writer, omitted []discover.Omission, command string) {
	lines := mergePaths(omitted)
	for _, h := range headings {
		heading := "not adopted, " + h.text + ":\n"
		for _, o := range lines {
			if o.Reason == h.reason {
				fmt.Fprintf(w, "%s  %s\n", heading, describe(o, command))
				heading = ""
			}
		}
	}
}

// mergePaths returns the printed omissions, with one for all that differ only in a path.
func mergePaths(omitted []discover.Omission) (merged []discover.Omission) {
	for _, o := range omitted {
		o = printed(o)
		at := slices.IndexFunc(merged, func(first discover.Omission) bool { return differInPath(first, o) })
		if at < 0 {
			merged = append(merged, o)
			continue
		}
		merged[at].What += ", " + o.What
		merged[at].Adopt = slices.Concat(merged[at].Adopt, o.Adopt)
	}
	return merged
}

func differInPath(a, b discover.Omission) bool {
	havePaths := strings.Contains(a.What, "/") && strings.Contains(b.What, "/")
	haveSameText := a.Reason == b.Reason && a.Detail == b.Detail
	haveSameCommand := a.Role == b.Role && (len(a.Adopt) == 0) == (len(b.Adopt) == 0)
	return havePaths && haveSameText && haveSameCommand
}

// printed returns an omission with its size in What, and with only the ids that the report offers.
func printed(o discover.Omission) discover.Omission {
	if o.Bytes > 0 {
		o.What += " (" + hostscan.ByteSize(o.Bytes) + ")"
	}
	if o.Reason == discover.ThisMachine || len(o.Adopt) > maxIDs {
		o.Adopt = nil
	}
	return o
}

// mergeNotes returns one note for all that differ only in the path with which they begin.
func mergeNotes(notes []string) (merged []string) {
	paths := map[string][]string{}
	position := map[string]int{}
	for _, note := range notes {
		path, rest, _ := strings.Cut(note, " ")
		if !strings.HasPrefix(path, "/") {
			merged = append(merged, note)
			continue
		}

		paths[rest] = append(paths[rest], path)
		if len(paths[rest]) == 1 {
			position[rest] = len(merged)
			merged = append(merged, note)
		} else {
			merged[position[rest]] = "each of " + strings.Join(paths[rest], ", ") + " " + rest
		}
	}
	return merged
}

// printEncrypted lists the private files, each with the secret that has its text.
func printEncrypted(w io.Writer, files []discover.Encrypted) {
	if len(files) > 0 {
		fmt.Fprintln(w, "kept as secrets, because not every user of the host may read them:")
	}
	for _, f := range files {
		_, name, _ := strings.Cut(f.Ref, ":")
		fmt.Fprintln(w, "  "+text.Clean(f.Path+" in "+name))
	}
}

// Describe words an omission on one line.
func Describe(o discover.Omission, command string) string { return describe(printed(o), command) }

func describe(o discover.Omission, command string) string {
	line := o.What
	if o.Detail != "" {
		line += ": " + o.Detail
	}
	if len(o.Adopt) > 0 {
		line += "; " + commandFor(o, command) + " adds it"
	}
	return text.Clean(line)
}

// commandFor returns the command that adopts what was omitted.
func commandFor(o discover.Omission, command string) string {
	words := []string{command}
	if o.Role != "" {
		words = append(words, "--role", o.Role)
	}
	for _, id := range o.Adopt {
		words = append(words, tool.ShellQuote(id))
	}
	return strings.Join(words, " ")
}

// CheckPlain returns an error unless the arguments of adopt --plain are files.
func CheckPlain(things []string) error {
	isOther := func(id string) bool { return !strings.HasPrefix(id, "file:") }
	if len(things) == 0 || slices.ContainsFunc(things, isOther) {
		return errors.New("--plain takes only files that you name, such as file:/opt/app/run.sh")
	}
	return nil
}
