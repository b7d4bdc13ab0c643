package filediff

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"strings"

	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/engine"
	"gyrum.ai/engine/host"
	"gyrum.ai/internal/drift"
)

// This file has the diffs that a host sends to a hub. They have no secret and no private content.

// ForReport returns the lines that an item would change in a file, and what is missing from them.
func ForReport(ctx context.Context, e *engine.Engine, it drift.Item) (string, message.Unshown) {
	lines, reason := publicLines(ctx, e, it)
	if reason != "" {
		return "", message.Unshown{Reason: reason}
	}
	return Cut(lines, "sudo gyrum check")
}

// ForUndo is ForReport for the plan that undoes a run. What is missing is only in the diff's last
// line, because older programs would drop another field, which the plan's digest covers.
func ForUndo(ctx context.Context, e *engine.Engine, it drift.Item, run string) string {
	command := "sudo gyrum undo " + run
	lines, reason := publicLines(ctx, e, it)
	if reason != "" {
		return `\ ` + view.Diff{Unshown: message.Unshown{Reason: reason}}.Advice(command)
	}

	diff, _ := Cut(lines, command)
	return diff
}

func publicLines(ctx context.Context, e *engine.Engine, it drift.Item) ([]string, message.UnshownReason) {
	if it.Action.Verb != drift.Write {
		return nil, ""
	}

	c, ok, err := e.Compare(ctx, it.Resource.ID, MaxSize)
	switch {
	case !ok:
		return nil, ""
	case errors.Is(err, host.ErrSecretContent), errors.Is(err, host.ErrOnceSecret):
		return nil, message.SecretContent
	case err != nil:
		return nil, message.NotCompared
	case c.TooLarge:
		return nil, message.FileTooLarge
	case c.Private && c.HasSecrets:
		return nil, message.FileForSecrets
	case c.Private:
		return nil, message.FilePrivate
	case !IsText(c.Have) || !IsText(c.Want):
		return nil, message.FileNotText
	}

	lines := withoutSecrets(c.Have, c.Want)
	if len(lines) == 0 && c.HasSecrets {
		return nil, message.SecretContent
	}
	return lines, ""
}

// Cut joins the first message.MaxDiffLines lines of a diff. If it has that many, one more line says
// what follows them. command prints a plan on the host.
func Cut(lines []string, command string) (string, message.Unshown) {
	if len(lines) < message.MaxDiffLines {
		return strings.Join(lines, "\n"), message.Unshown{}
	}

	first := strings.Join(lines[:message.MaxDiffLines], "\n")
	rest := strings.Join(lines[message.MaxDiffLines:], "\n")
	unshown := message.Unshown{Reason: message.DiffTooLong, Lines: message.ChangedLines(rest)}
	if unshown.Lines == 0 {
		return first + "\n\\ No further line changes.", message.Unshown{}
	}

	// The checksum keeps diffs apart that differ only in the omitted lines.
	notice := view.Diff{Text: first, Unshown: unshown}.Advice(command)
	return fmt.Sprintf("%s\n\\ %s (checksum %.8x)", first, notice, sha256.Sum256([]byte(rest))), unshown
}
