package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"gyrum.ai/app/change/local"
)

var (
	// gyrumCall matches gyrum where a shell would run it, and captures its arguments.
	gyrumCall = regexp.MustCompile(`(?:^|[|;(]|&&|\bsudo|\brun:|\bssh \S+)\s*(?:\w+=\S* +)*(?:bin/)?gyrum +((?:"[^"]*"|'[^']*'|[^|;&)#<>"'])*)`)
	shellWord = regexp.MustCompile(`(?:"[^"]*"|'[^']*'|\S)+`)
	codeSpan  = regexp.MustCompile("`([^`]+)`")
)

// codeLines returns the lines of a page's code blocks and its inline code, without prompts and the output of commands.
func codeLines(page string) (lines []string) {
	fenced, language := false, ""
	for line := range strings.SplitSeq(strings.ReplaceAll(page, "\\\n", " "), "\n") {
		text := strings.TrimSpace(line)
		prompt := strings.HasPrefix(text, "$ ") || language == "console" && strings.HasPrefix(text, "# ")
		switch {
		case strings.HasPrefix(text, "```"):
			fenced = !fenced
			language, _, _ = strings.Cut(text[3:], " ")
		case prompt:
			lines = append(lines, text[2:])
		case language == "console", language == "text", language == "cue":
		case fenced, strings.HasPrefix(line, "    "):
			lines = append(lines, text)
		default:
			for _, span := range codeSpan.FindAllStringSubmatch(line, -1) {
				lines = append(lines, span[1])
			}
		}
	}
	return lines
}

// unknownWord describes the first subcommand or flag in args that does not exist, or returns "".
func unknownWord(c *cobra.Command, args []string) string {
	for i := 0; i < len(args) && args[i] != "--"; i++ {
		word := strings.Trim(args[i], "[]")
		c.InitDefaultHelpFlag() // also merges the inherited flags
		switch name, _, hasValue := strings.Cut(strings.TrimLeft(word, "-"), "="); {
		case name != "" && word[0] == '-':
			flag := c.Flags().Lookup(name)
			if word[1] != '-' {
				flag, hasValue = c.Flags().ShorthandLookup(name[:1]), len(word) > 2
			}
			if flag == nil {
				return fmt.Sprintf("%s has no flag %s", c.CommandPath(), word)
			}
			if flag.NoOptDefVal == "" && !hasValue {
				i++
			}
		case !c.HasSubCommands():
		case c.CommandPath() == "gyrum history" && local.IsResource(word): // it has subcommands, and takes resources too
		case word == strings.ToUpper(word), word == "flags": // a placeholder, such as COMMAND
			return ""
		default:
			at := slices.IndexFunc(c.Commands(), func(sub *cobra.Command) bool { return sub.Name() == word || sub.HasAlias(word) })
			if at < 0 {
				return fmt.Sprintf("%s has no command %s", c.CommandPath(), word)
			}
			c = c.Commands()[at]
		}
	}
	return ""
}

func unknownCalls(page string) (problems []string, calls int) {
	root := newRootCmd(testProgram())
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	root.InitDefaultVersionFlag()
	for _, line := range codeLines(page) {
		for _, call := range gyrumCall.FindAllStringSubmatch(line, -1) {
			calls++
			if problem := unknownWord(root, shellWord.FindAllString(call[1], -1)); problem != "" {
				problems = append(problems, problem)
			}
		}
	}
	return problems, calls
}

// ADRs and the changelog are left out, because they may name commands of the past.
func TestManualNamesExistingCommandsAndFlags(t *testing.T) {
	total := 0
	for _, pattern := range []string{"README.md", "CONTRIBUTING.md", "examples/README.md", "docs/*.md", "docs/types/*.md", "docs/reference/*.md", "docs/hub/*.md", "docs/plugins/*.md", "docs/dev/*.md"} {
		names, err := filepath.Glob("../../" + pattern)
		if err != nil || len(names) == 0 {
			t.Fatalf("no page matches %s: %v", pattern, err)
		}
		for _, name := range names {
			page, err := os.ReadFile(name)
			if err != nil {
				t.Fatal(err)
			}
			problems, calls := unknownCalls(string(page))
			total += calls
			for _, problem := range problems {
				t.Errorf("%s: %s", strings.TrimPrefix(name, "../../"), problem)
			}
		}
	}
	t.Logf("checked %d command lines", total)
	if total < 200 {
		t.Error("the manual has more command lines than were found")
	}
}

func TestManualErrorsAreDetected(t *testing.T) {
	page := "gyrum prose, `gyrum ssh COMMAND` and `gyrum inline`.\n\n    cat x | sudo gyrum secret sett NAME # --comment\n\n" +
		"```sh\ngyrum --catalog 'a b' check -o json \\\n  --bogus\ngyrum rehearse -- ls --all && gyrum apply -Z\napt install gyrum curl\n```\n" +
		"```console\n# gyrum chekc\ngyrum output\n```\n```text\ngyrum output\n```\n"
	want := []string{"gyrum has no command inline", "gyrum secret has no command sett", "gyrum check has no flag --bogus",
		"gyrum apply has no flag -Z", "gyrum has no command chekc"}
	if got, _ := unknownCalls(page); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
