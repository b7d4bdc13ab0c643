package main

import (
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"gyrum.ai/app/ui/reference"
)

func TestEveryHelpFitsEightyColumns(t *testing.T) {
	t.Setenv("HOME", "/home/user") // some defaults are below it
	root := newRootCmd(testProgram())
	root.InitDefaultHelpCmd()
	help, _, _ := root.Find([]string{"help"})

	for _, cmd := range append(reference.Commands(root), help) {
		var brief, full strings.Builder
		cmd.InitDefaultHelpFlag()
		root.SetOut(&brief)
		cmd.HelpFunc()(cmd, nil)
		root.SetOut(&full)
		printFullHelp(cmd)

		for line := range strings.SplitSeq(brief.String()+full.String(), "\n") {
			if utf8.RuneCountInString(line) > 80 || strings.Contains(line, "\t") {
				t.Errorf("%s: too long, or with a tab: %q", cmd.CommandPath(), line)
			}
		}
		oneLine := func(text string) string { return strings.Join(strings.Fields(text), " ") }
		if !strings.HasPrefix(full.String(), "Usage:\n") || !strings.Contains(oneLine(full.String()), oneLine(cmd.Long)) {
			t.Errorf("%s has another layout, or has lost words:\n%s", cmd.CommandPath(), &full)
		}
	}
}

func TestHelpKeepsListsTablesAndCommands(t *testing.T) {
	long := strings.Repeat("123456789 ", 8) + "end"
	cmd := &cobra.Command{Example: "  run " + long[:59] + " 'not to be broken' # a comment"}
	description := long + "\nmore\n\nshort\nlines\n  - " + long + "\n    more\n  - b\n  a key   " + long + "\n  b       c"

	want := "Usage:\n\nExamples:\n  run " + long[:59] + " \\\n    'not to be broken' # a comment\n\n" +
		long[:79] + "\nend more\n\nshort\nlines\n" +
		"  - " + long[:69] + "\n    123456789 end more\n  - b\n" +
		"  a key   " + long[:69] + "\n          123456789 end\n  b       c\n"
	if got := reference.Help(cmd, description, nil); got != want {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
}
