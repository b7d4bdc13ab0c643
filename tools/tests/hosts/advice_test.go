package hosts

import (
	"regexp"
	"strings"
)

// This file tests one rule. A command that gyrum prints as the next step runs as printed. It
// repairs what failed, or says what remains. It loses no data that was written meanwhile, and
// brings down no service that worked. A repeat does only what remains. The same holds for each
// further undo that gyrum then advises.

// probe asks a host, not gyrum, whether something is true.
type probe struct {
	host         *managed
	script, want string
}

// probe returns a probe that holds if a shell command of root prints a text. It is asked once, so a
// command that has to wait for a service does that itself.
func (m *managed) probe(script, want string) probe {
	return probe{host: m, script: script, want: want}
}

// advice is a next step that an output recommends, and what a user may expect of it.
type advice struct {
	// command is how the step begins, such as "gyrum ssh undo" or "restic-backup restore".
	command string
	// code and repeatCode are the exit codes of the step and of its repeat.
	code, repeatCode int
	// keeps has the services that work and the data that was written. These probes hold before the
	// step, after it, and after its repeat.
	keeps []probe
	// repairs has the probes that fail before the step, and hold after it and after its repeat.
	repairs []probe
	// says has parts of the step's output: what it cannot repair, and what else its plan reverts.
	says []string
	// meanwhile, if set, runs between the step and its repeat, for example to write more data. The
	// probes that it returns hold before and after the repeat.
	meanwhile func() []probe
}

// follow takes a step from an output, runs it unchanged at a terminal, confirms its plan, and then
// repeats it. After an undo over SSH, it goes on until gyrum has no more advice. The operator runs
// gyrum ssh, and root runs every other command. It returns the outputs of the step and its repeat.
func (m *managed) follow(out string, a advice) (first, repeat string) {
	m.t.Helper()
	command := m.printedCommand(out, a.command)
	m.expectProbes(a.keeps, true, "before "+command, out)
	m.expectProbes(a.repairs, false, "before "+command, out)

	first = m.runConfirmed(a.code, command)
	for _, part := range a.says {
		if !strings.Contains(first, part) {
			m.t.Errorf("%s: the output lacks %q:\n%s", command, part, first)
		}
	}
	m.expectProbes(a.keeps, true, "after "+command, first)
	if strings.HasPrefix(command, undoStep) {
		m.followFurther(command, first, a)
	}
	m.expectProbes(a.repairs, true, "after "+command, first)

	var later []probe
	if a.meanwhile != nil {
		later = a.meanwhile()
		m.expectProbes(later, true, "before the repeat of "+command, first)
	}

	repeat = m.runConfirmed(a.repeatCode, command)
	if a.code == 0 && strings.Contains(repeat, confirmationPrompt) {
		m.t.Errorf("%s has succeeded, but its repeat has a plan:\n%s", command, repeat)
	}
	for _, probes := range [][]probe{a.keeps, a.repairs, later} {
		m.expectProbes(probes, true, "after the repeat of "+command, repeat)
	}
	return first, repeat
}

// furtherUndo matches the advice to undo more, but no offer to reverse or to overrule.
var furtherUndo = regexp.MustCompile(`(?:too, run|or run|To complete the undo:)\s+(gyrum\s+ssh\s+undo.*)`)

// followFurther runs the undos that the output of a step, a check or the status advises, until there
// are none. Each must succeed, and none may be advised again.
func (m *managed) followFurther(command, out string, a advice) {
	m.t.Helper()
	followed := map[string]bool{command: true}
	for {
		asked := m.Run(asOperator("export COLUMNS=500; gyrum ssh check; gyrum ssh status")...)
		out += asked.Stdout + asked.Stderr
		found := furtherUndo.FindStringSubmatch(out)
		if found == nil {
			return
		}

		command = m.printedCommand(found[1], undoStep)
		if followed[command] {
			m.t.Fatalf("%s is advised again:\n%s", command, out)
		}
		followed[command] = true
		out = m.runConfirmed(0, command)
		m.expectProbes(a.keeps, true, "after "+command, out)
	}
}

// expectProbes asserts that all probes hold, or that none does.
func (m *managed) expectProbes(probes []probe, hold bool, when, out string) {
	m.t.Helper()
	for _, p := range probes {
		r := p.host.Try(p.script)
		holds := strings.TrimSpace(r.Stdout) == p.want
		switch {
		case hold && !holds:
			m.t.Errorf("%s: on %s, %s must print %q: %s\nafter this output:\n%s", when, p.host.Name(), p.script, p.want, r, out)
		case holds && !hold:
			m.t.Errorf("%s: on %s, %s already prints %q, so nothing has failed", when, p.host.Name(), p.script, p.want)
		}
	}
}

// commandWord matches a space and the next word of a command, with its quotes. Punctuation belongs
// to the word only if more of the word follows.
var commandWord = regexp.MustCompile(`^ (?:[.,;:]*(?:'[^'\n]*'|\\'|[^\s'.,;:()]))+`)

// sentenceWord matches the words with which a sentence goes on after a command.
var sentenceWord = regexp.MustCompile(`^ (?:to|and|or|if|for|on|once|when|again|first|lists|ends|removes)$`)

// printedCommand returns the last command in an output that begins with some words. The command
// ends with its line or its clause.
func (m *managed) printedCommand(out, beginning string) string {
	m.t.Helper()
	found := regexp.MustCompile(regexp.QuoteMeta(beginning)+`\b`).FindAllStringIndex(out, -1)
	if len(found) == 0 {
		m.t.Fatalf("%s is not recommended:\n%s", beginning, out)
	}

	last := found[len(found)-1]
	end := last[1]
	for {
		word := commandWord.FindString(out[end:])
		if word == "" || sentenceWord.MatchString(word) {
			return out[last[0]:end]
		}
		end += len(word)
	}
}

const confirmationPrompt = "Type yes to confirm"

// confirmingTerminal runs $STEP at a wide terminal. It confirms the first question, and declines
// the later ones, such as the offer of an undo.
const confirmingTerminal = `screen=$(mktemp)
(answer=yes answered=0
until grep -qs 'Script done' $screen; do
	if [ "$(grep -c '` + confirmationPrompt + `' $screen)" -gt $answered ]; then
		echo $answer
		answer=no answered=$((answered + 1))
	fi
	sleep .1
done) | TERM=dumb script -qefc "stty cols 500; $STEP" $screen`

// runConfirmed runs a command as follow does, asserts its exit code, and returns its output.
func (m *managed) runConfirmed(code int, command string) string {
	m.t.Helper()
	shell := []string{"sh", "-c", confirmingTerminal}
	if strings.HasPrefix(command, "gyrum ssh ") {
		shell = asOperator(confirmingTerminal)
	}

	r := m.RunWith([]string{"STEP=" + command}, "", shell...)
	out := strings.ReplaceAll(r.Stdout+r.Stderr, "\r\n", "\n")
	if r.Code != code {
		m.t.Fatalf("%s: want exit code %d, got %d:\n%s", command, code, r.Code, out)
	}
	return out
}
