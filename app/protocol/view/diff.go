package view

import (
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/app/protocol/message"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/words"
)

// Diff has the lines that would change in a file, and says which of them are missing.
type Diff struct {
	Text    string
	Unshown message.Unshown
}

// Lines returns the diff of a change.
func (c Change) Lines() Diff { return NewDiff(c.Diff, c.Unshown) }

// OtherChanges returns what an apply would do apart from what the diff shows.
func (c Change) OtherChanges() []drift.Change {
	return slices.DeleteFunc(slices.Clone(c.Changes), func(x drift.Change) bool {
		return c.Diff != "" && strings.HasPrefix(x.What, "content")
	})
}

// NewDiff returns the diff that a host has sent, without the notice that Notice replaces.
func NewDiff(text string, unshown message.Unshown) Diff {
	unshown.Lines = min(max(0, unshown.Lines), maxUnshown)
	if unshown.Reason == "" {
		unshown.Lines = 0
	}
	lastLine := strings.LastIndex(text, "\n") + 1

	switch {
	case unshown.Reason == message.DiffTooLong && strings.HasPrefix(text[lastLine:], `\`):
		text = strings.TrimSuffix(text[:lastLine], "\n")
	case unshown.Reason == "" && strings.Count(text, "\n") == message.MaxDiffLines-1:
		unshown.Reason = message.DiffMayBeCut
	}
	return Diff{Text: text, Unshown: unshown}
}

// maxUnshown is more lines than two compared files have. A host's number must not overflow a sum.
const maxUnshown = 1 << 30

// Changed returns the number of all changed lines, or 0 if that is unknown.
func (d Diff) Changed() int {
	if d.Unshown.Reason != "" && d.Unshown.Lines == 0 {
		return 0
	}
	return message.ChangedLines(d.Text) + d.Unshown.Lines
}

// Summary says in a few words how many lines would change, or why that is unknown. It is empty for
// a change without lines.
func (d Diff) Summary() string {
	shown := message.ChangedLines(d.Text)
	switch {
	case d.Unshown.Lines > 0 && shown > 0:
		return fmt.Sprintf("%s, %d not shown", words.Count(d.Changed(), "changed line"), d.Unshown.Lines)
	case d.Unshown.Lines > 0:
		return words.Count(d.Changed(), "changed line") + ", not shown"
	case d.Unshown.Reason != "" && shown > 0:
		return "at least " + words.Count(shown, "changed line") + ", may be cut"
	case d.Unshown.Reason != "":
		return "lines not shown: " + d.explanation().why
	case shown > 0:
		return words.Count(shown, "changed line")
	}
	return ""
}

// Notice returns a sentence about the missing lines, or "" if the diff is complete.
func (d Diff) Notice() string {
	why := d.explanation().why
	switch {
	case d.Unshown.Reason == "":
		return ""
	case d.Unshown.Lines > 0:
		all := words.Count(d.Changed(), "changed line")
		return fmt.Sprintf("This omits %d of %s, because %s.", d.Unshown.Lines, all, why)
	case d.Text != "":
		return "More lines may change than are shown, because " + why + "."
	}
	return "The changed lines are not shown, because " + why + "."
}

// Advice is Notice, followed by the way to see all lines. command prints the plan on the host.
func (d Diff) Advice(command string) string {
	if flags := d.explanation().flags; flags != "" {
		return fmt.Sprintf("%s On the host, %s %s shows all of them.", d.Notice(), command, flags)
	}
	return d.Notice()
}

// Command returns what shows all changed lines on the host before the apply, or "" if nothing does.
func (d Diff) Command() string {
	if flags := d.explanation().flags; flags != "" {
		return "sudo gyrum check " + flags
	}
	return ""
}

// IsInJournal reports whether the missing lines are of a kind that a host records with an apply.
func (d Diff) IsInJournal() bool { return d.explanation().isInJournal }

type explanation struct {
	why, flags  string
	isInJournal bool
}

// explanations has the words for each reason, so that no text of a host becomes advice.
var explanations = map[message.UnshownReason]explanation{
	message.DiffTooLong:    {why: "the diff is too long", flags: "--diff", isInJournal: true},
	message.ReportTooLarge: {why: "the host's report is too large", flags: "--diff", isInJournal: true},
	message.DiffMayBeCut:   {why: "an older gyrum cuts a diff at this length", flags: "--diff", isInJournal: true},
	message.DiffNotKept:    {why: "the rollout's diffs are too large to keep", flags: "--diff", isInJournal: true},
	message.FilePrivate:    {why: "the file is not world-readable", flags: "--diff --show-private"},
	message.FileForSecrets: {why: "the file is used for secrets", flags: "--diff --show-private"},
	message.FileTooLarge:   {why: "the file is too large to compare by lines"},
	message.FileNotText:    {why: "the file is not text"},
	message.SecretContent:  {why: "they have or had a secret"},
	message.NotCompared:    {why: "the host could not compare the contents"},
}

func (d Diff) explanation() explanation {
	if known, is := explanations[d.Unshown.Reason]; is {
		return known
	}
	return explanation{why: "the host has not sent them"}
}
