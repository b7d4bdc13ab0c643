package schedule

import (
	"fmt"
	"strings"

	"gyrum.ai/internal/util/words"
)

// With these limits, a summary stays below 4,096 bytes, from which ntfy turns a message into an attachment.
const (
	maxListed = 7
	maxText   = 130
)

// summary returns the message about a host's alerts. Its first line can serve as a subject.
func summary(o Outcome, alerts []alert) string {
	var appeared, ended, ongoing []string
	for _, a := range alerts {
		text, since := oneLine(a.Text), a.Since.UTC().Format("2006-01-02 15:04 UTC")
		switch {
		case a.IsOver && !a.Delivered:
			ended = append(ended, text+", undelivered since "+since)
		case a.IsOver:
			ended = append(ended, text)
		case a.Delivered:
			ongoing = append(ongoing, text+", since "+since)
		default:
			appeared = append(appeared, text+", since "+since)
		}
	}
	head := fmt.Sprintf("%s: %d new, %d ended, %d ongoing\n", oneLine(o.Host), len(appeared), len(ended), len(ongoing))
	body := section("New", appeared) + section("Ended", ended) + section("Ongoing", ongoing)
	if o.Paused {
		body += "\nApplies are paused on this host.\n"
	}
	return head + body
}

func section(title string, lines []string) string {
	if len(lines) == 0 {
		return ""
	}
	text := "\n" + title + ":\n"
	for _, line := range lines[:min(len(lines), maxListed)] {
		text += "- " + line + "\n"
	}
	if len(lines) > maxListed {
		text += fmt.Sprintf("- and %d more\n", len(lines)-maxListed)
	}
	return text
}

// oneLine returns a text as a short line of printable UTF-8.
func oneLine(text string) string {
	text = words.Printable(text)
	if len(text) <= maxText {
		return text
	}
	return strings.ToValidUTF8(text[:maxText], "") + "..."
}
