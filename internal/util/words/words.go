// Package words has the small phrases that messages share.
package words

import (
	"fmt"
	"strings"
	"time"
	"unicode"
)

// Count returns a number with its noun, such as "1 host" or "2 hosts".
func Count(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return fmt.Sprintf("%d %s", n, noun)
}

// Ago returns an age in the largest unit that fits, such as "3 hours ago". It counts in days from
// firstDay on.
func Ago(age, firstDay time.Duration) string {
	switch {
	case age < time.Minute:
		return "just now"
	case age < time.Hour:
		return Count(int(age.Minutes()), "minute") + " ago"
	case age < firstDay:
		return Count(int(age.Hours()), "hour") + " ago"
	}
	return Count(int(age.Hours()/24), "day") + " ago"
}

// OneLine joins the words of a text with single spaces.
func OneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// Printable replaces every character that cannot be printed. Such characters in a text from a file
// could split a message into several lines, or control the terminal.
func Printable(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return '?'
	}, text)
}
