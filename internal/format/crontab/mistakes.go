package crontab

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/internal/util/lazy"
)

// This file finds what cron accepts without a word, although the job then does not do what it seems to.

// Mistake describes such a part of a job, and its remedy.
type Mistake struct {
	Message, Hint string
	// IsCertain is set if the job cannot be meant that way.
	IsCertain bool
}

// field is one of the five fields of a schedule.
type field struct {
	name      string
	low, high int
	// period is the number of values after which the field starts again, or 0 if that varies.
	period int
	// words are the names of its values, from low on.
	words string
}

var fields = []field{
	{"minute", 0, 59, 60, ""}, {"hour", 0, 23, 24, ""}, {"day of the month", 1, 31, 0, ""},
	{"month", 1, 12, 12, "jan feb mar apr may jun jul aug sep oct nov dec"}, {"day of the week", 0, 7, 7, "sun mon tue wed thu fri sat"},
}

// value returns the number that a text stands for.
func (f field) value(text string) (n int, ok bool) {
	if at := slices.Index(strings.Fields(f.words), strings.ToLower(text)); at >= 0 {
		return f.low + at, true
	}
	n, err := strconv.Atoi(text)
	return n, err == nil
}

// span is an item of a field's list. Unless it is a range, from and to are the limits of the field.
type span struct {
	field
	text           string
	from, to, step int
}

func (l Line) spans() (all []span) {
	texts := strings.Fields(l.Schedule)
	if len(texts) != len(fields) {
		return nil
	}
	for i, f := range fields {
		for item := range strings.SplitSeq(texts[i], ",") {
			s := span{field: f, text: item, from: f.low, to: f.high}
			limits, step, _ := strings.Cut(item, "/")
			s.step, _ = f.value(step)
			first, last, _ := strings.Cut(limits, "-")
			from, hasFrom := f.value(first)
			to, hasTo := f.value(last)
			if hasFrom && hasTo {
				s.from, s.to = from, to
			}
			all = append(all, s)
		}
	}
	return all
}

// IdleSteps returns the steps in a job's schedule that never reach a second value, so that the job has another interval than the written one.
func (l Line) IdleSteps() (all []Mistake) {
	for _, s := range l.spans() {
		isIdle := s.from <= s.to && s.step > max(1, s.to-s.from)
		if isIdle && !l.hasInterval(s) {
			all = append(all, Mistake{fmt.Sprintf("%s matches only the first %s, because steps do not carry over", s.text, s.name),
				"write that value, or use a systemd timer for a longer interval", false})
		}
	}
	return all
}

// hasInterval reports whether the only value of a span recurs after its step, as with */60 for the minutes, or with */120 in every
// second hour.
func (l Line) hasInterval(s span) bool {
	if s.field == fields[0] && s.step%s.period == 0 {
		hours := s.step / s.period
		if strings.Fields(l.Schedule)[1] == fmt.Sprint("*/", hours) && 24%hours == 0 {
			return true
		}
	}
	return s.step == s.period
}

// Mistakes returns why a job does not run when it seems to, or runs another command.
func (l Line) Mistakes() (all []Mistake) {
	for _, s := range l.spans() {
		if s.from <= s.to {
			continue
		}
		ranges := fmt.Sprintf("%d-%d,%d-%d", s.from, s.high, s.low, s.to)
		if s.high == 7 && s.to == 0 { // Sunday has both numbers
			ranges = fmt.Sprintf("%d-7", s.from)
		}
		text := fmt.Sprintf("%s matches no %s, because ranges do not wrap around", s.text, s.name)
		all = append(all, Mistake{text, "write " + ranges, true})
	}
	if l.lacksDate() {
		all = append(all, Mistake{"the month never has that day",
			"correct the date, or turn the job into a comment", false})
	}
	command, hasInput := l.ShellCommand()
	switch end := endOf(command); {
	case end == inComment:
	case hasInput && (end == unfinished || l.isCutByAccident(command)):
		all = append(all, Mistake{"cron ends the command at its first %, and passes the rest as standard input",
			`write \% for each %`, end == unfinished})
	case strings.HasSuffix(command, "\r"):
		all = append(all, Mistake{"cron takes the carriage return at the end of the line for a part of the command",
			"use LF line endings, not CRLF", true})
	}
	return all
}

// lacksDate reports whether a job runs only on a date that no year has.
func (l Line) lacksDate() bool {
	texts := strings.Fields(l.Schedule)
	if len(texts) != len(fields) || texts[4] != "*" {
		return false
	}
	day, _ := fields[2].value(texts[2])
	month, _ := fields[3].value(texts[3])
	return month == 2 && day >= 30 || day == 31 && slices.Contains([]int{4, 6, 9, 11}, month)
}

var (
	// goesOn matches a command whose last word is a format, a URL, a number or a part of an option or a path.
	goesOn = lazy.Regexp(`(\s\+\S*|printf\s+\S*|://\S*|[\s=]\d+|[=:]|\S[-_/]|\s--?(c|f|format)\s+)$`)
	// noInput matches a job that has nothing after its only %, or a redirection after its last.
	noInput = lazy.Regexp(`^[^%]*%\s*$|%[^%]*(>\s*/|2>&1)[^%]*$`)
)

// isCutByAccident reports whether the % after a command belongs to one of its words, rather than beginning its input.
func (l Line) isCutByAccident(command string) bool {
	return goesOn().MatchString(command) || noInput().MatchString(l.Command)
}

// ending is the state of the shell at the end of a command.
type ending int

const (
	finished ending = iota
	// unfinished is inside quotes, parentheses or braces.
	unfinished
	inComment
)

func endOf(command string) ending {
	var quote byte
	depth := 0
	for i := 0; i < len(command); i++ {
		switch c := command[i]; {
		case c == '\\' && quote != '\'':
			i++
		case quote != 0:
			if c == quote {
				quote = 0
			}
		case c == '\'' || c == '"' || c == '`':
			quote = c
		case c == '(' || c == '{':
			depth++
		case c == ')' || c == '}':
			depth--
		case c == '#' && (i == 0 || strings.IndexByte(blanks, command[i-1]) >= 0):
			return inComment
		}
	}
	if quote != 0 || depth > 0 {
		return unfinished
	}
	return finished
}
