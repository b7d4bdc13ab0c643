package text

import "strings"

// maxFromHost is how many bytes of one host's output are printed.
const maxFromHost = 16 << 20

// FromHost returns what a host printed with its name before each line, so that no host can speak for another.
func FromHost(host string, outputs ...string) string {
	var b strings.Builder
	for line := range strings.Lines(strings.Join(outputs, "\n")) {
		if b.Len() > maxFromHost {
			return b.String() + host + " | (output truncated)\n"
		}
		if line = strings.TrimRight(line, " \r\n"); line != "" {
			b.WriteString(host + " | " + FileLine(line) + "\n")
		}
	}
	return b.String()
}

// WrappedFromHost is like FromHost, but breaks lines that are too long for the terminal between words.
func (s Style) WrappedFromHost(host, output string) string {
	if s.Width == 0 {
		return FromHost(host, output)
	}
	return FromHost(host, wrapLines(output, max(30, s.Width-len(host+" | "))))
}

// Wrapped returns a message with its long lines broken between words. Indented lines are lists or
// commands, and stay as they are.
func (s Style) Wrapped(message string) string {
	lines := strings.Split(message, "\n")
	for i, line := range lines {
		isSentence := line == strings.TrimSpace(line)
		if isSentence {
			lines[i] = s.hanging(line)
		}
	}
	return strings.Join(lines, "\n")
}

// hanging returns a line that is broken to the terminal's width, with its continuations indented.
func (s Style) hanging(line string) string {
	if s.Width == 0 {
		return line
	}
	return strings.TrimSuffix(wrapLines(line, s.Width), "\n")
}

// wrapLines breaks long lines between words, and indents their continuations.
func wrapLines(output string, width int) string {
	var b strings.Builder
	for line := range strings.Lines(output) {
		line = joinCommands(strings.TrimRight(line, " \r\n"))
		margin := strings.Repeat(" ", min(len(line)-len(strings.TrimLeft(line, " "))+2, width/2))
		rest := []rune(line)
		room := width
		for len(rest) > room {
			at := breakAt(rest, room)
			if at < 0 {
				break
			}
			b.WriteString(string(rest[:at]) + "\n" + margin)
			rest = rest[at+1:]
			room = width - len(margin)
		}
		b.WriteString(string(rest) + "\n")
	}
	return splitCommand(b.String())
}

// breakAt returns the index of the last space after a word that fits into the width, or else of the first such space, or -1.
func breakAt(line []rune, width int) int {
	at := -1
	for i := 1; i < len(line) && (i <= width || at < 0); i++ {
		if line[i] == ' ' && line[i-1] != ' ' {
			at = i
		}
	}
	return at
}
