package filediff_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/ui/filediff"
)

func TestAReportSaysWhatItsDiffLacks(t *testing.T) {
	const hidden = "what the host has"
	for name, c := range map[string]struct {
		content string
		mode    os.FileMode
		want    message.Unshown
		undo    string
	}{
		"short": {"old\n", 0o644, message.Unshown{}, "+new"},
		"long": {strings.Repeat("old\n", 500), 0o644, message.Unshown{Reason: message.DiffTooLong, Lines: 102},
			"omits 102 of 501 changed lines, because the diff is too long. " +
				"On the host, sudo gyrum undo RUN --diff shows"},
		"private": {hidden, 0o600, message.Unshown{Reason: message.FilePrivate}, "undo RUN --diff --show-private"},
		"binary":  {hidden + "\x00", 0o644, message.Unshown{Reason: message.FileNotText}, "not text"},
		"large": {hidden + strings.Repeat("\n", filediff.MaxSize), 0o644,
			message.Unshown{Reason: message.FileTooLarge}, "too large"},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPrivateFiles(t, 0)
			dir := publicDir(t)
			file := filepath.Join(dir, "f")
			if err := os.WriteFile(file, []byte(c.content), c.mode); err != nil {
				t.Fatal(err)
			}
			e := p.open(fmt.Sprintf("- {type: file, path: %s, content: \"new\\n\"}\n", file))
			items := p.check(e)

			diff, unshown := filediff.ForReport(t.Context(), e, items[0])
			if unshown != c.want || strings.Contains(diff, hidden) {
				t.Errorf("the report has %+v, want %+v; its diff is %q", unshown, c.want, diff)
			}

			undo := filediff.ForUndo(t.Context(), e, items[0], "RUN")
			if !strings.Contains(undo, c.undo) || strings.Contains(undo, hidden) {
				t.Errorf("the undo has %q, want %q", undo, c.undo)
			}

			// The command that the notice names has all lines, or the same reason.
			lines, remark := filediff.OfPlan(t.Context(), e, items, filediff.Detail{Whole: true}, false)(items[0])
			got := message.ChangedLines(strings.Join(lines, "\n"))
			if want := view.NewDiff(diff, unshown).Changed(); got != want {
				t.Errorf("--diff shows %d changed lines, want %d", got, want)
			}
			if isPrivate := strings.Contains(remark, "world-readable"); isPrivate != (name == "private") {
				t.Errorf("--diff says %q", remark)
			}
		})
	}
}

// publicDir returns a temporary directory that everybody may read.
func publicDir(t *testing.T) string {
	dir := t.TempDir()
	for _, name := range []string{dir, filepath.Dir(dir)} {
		if err := os.Chmod(name, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestACutDiffHasItsTrueSize(t *testing.T) {
	for added := message.MaxDiffLines - 5; added < message.MaxDiffLines+5; added++ {
		for _, context := range []string{"", "same\nsame\n"} {
			lines := filediff.Between([]byte(context), []byte(strings.Repeat("new\n", added)+context))
			d := view.NewDiff(filediff.Cut(lines, "gyrum check"))

			isWhole := message.ChangedLines(d.Text) == added
			if d.Changed() != added || isWhole != (d.Notice() == "") {
				t.Errorf("%d lines before %q: the hub says %q and %q", added, context, d.Summary(), d.Notice())
			}
		}
	}
}

func TestDiffsThatDifferOnlyAfterTheCutAreNotEqual(t *testing.T) {
	cut := func(last string) string {
		diff, _ := filediff.Cut(filediff.Between([]byte(strings.Repeat("old\n", 500)+last), nil), "gyrum check")
		return diff
	}
	if cut("allow = staff\n") == cut("allow = everyone\n") {
		t.Error("the diffs are equal")
	}
}
