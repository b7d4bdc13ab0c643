package web

import (
	"bytes"
	"fmt"
	"html/template"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"

	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/engine/status"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/words"
)

// functions are those of the templates.
var functions = template.FuncMap{
	"ago": ago, "stamp": stamp, "join": func(words []string) string { return strings.Join(words, ", ") }, "count": words.Count,
	"short": func(digest string) string {
		digest = strings.TrimPrefix(digest, "sha256:")
		return digest[:min(len(digest), 12)]
	},
	"hostsIn": func(v *view.Fleet, state string) int { return v.Count(filter.State(state)) }, "revision": shortRevision,
	"stateSign": stateSign, "sign": sign, "tint": tint, "name": name, "summary": summary, "cause": cause,
	"number":    func(n *int) int { return *n },
	"rowid":     func(c *view.Change) string { return "change-" + c.Key },
	"changeURL": func(c *view.Change) string { return "/infra/changes/" + c.Key },
	"lines":     diffLines, "long": func(diff string) bool { return strings.Count(diff, "\n") > 500 },
	"length": length, "until": time.Until, "capital": capital, "titled": titled,
	"headline": headline, "details": details,
	"byName": func(hosts []string) []string { return slices.SortedFunc(slices.Values(hosts), words.CompareNames) },
}

// verbs are the words for actions in a sentence.
var verbs = map[drift.Verb]string{
	drift.Install: "install", drift.Upgrade: "upgrade", drift.Remove: "remove", drift.Write: "write", drift.Chmod: "change the mode of", drift.Chown: "change the owner of",
	drift.Start: "start", drift.Stop: "stop", drift.Enable: "enable", drift.Disable: "disable", drift.Run: "run", drift.Noop: "check",
}

// ago returns how long ago a time was, in the largest unit that fits.
func ago(t time.Time) string {
	age := time.Since(t)
	text := words.Ago(age.Abs(), 48*time.Hour)
	if age < 0 {
		return strings.Replace(text, " ago", " from now", 1)
	}
	return text
}

func stateSign(s filter.State) string {
	return map[filter.State]string{filter.Silent: "?", filter.New: "?", filter.Error: "!", filter.Drift: "~", filter.InSync: "✓"}[s] + map[bool]string{true: "·"}[s == filter.OldCatalog || s == filter.Paused]
}

// shortRevision abbreviates a commit ID, and keeps the suffix that marks uncommitted changes.
func shortRevision(revision string) string {
	suffix := strings.TrimLeft(revision, "0123456789abcdef")
	return fmt.Sprintf("%.12s%.12s", strings.TrimSuffix(revision, suffix), suffix)
}

func sign(c *view.Change) string {
	switch {
	case c.Digest == "":
		return "!"
	case c.Verb == drift.Remove || c.Verb == drift.Stop:
		return "-"
	case c.Verb == drift.Install || c.Reason.Code == "missing":
		return "+"
	}
	return "~"
}

func tint(c *view.Change) string {
	if c.Digest == "" {
		return "error"
	}
	return "drift"
}

// name returns the part of an id that people know the resource by. Paths and the names of units speak for themselves.
func name(r drift.ResourceRef) string {
	if rest := strings.TrimPrefix(r.ID, r.Type+":"); strings.ContainsAny(rest, "/.") {
		return rest
	}
	return strings.Replace(r.ID, ":", " ", 1)
}

func capital(text string) string {
	first, n := utf8.DecodeRuneInString(text)
	return string(unicode.ToUpper(first)) + text[n:]
}

func cause(c *view.Change) string {
	if c.Origin == drift.OriginBoth || c.Origin == drift.OriginUnknown { // Cause has no value for these
		return drift.DescribeOrigin(c.Origin)
	}
	switch c.Cause {
	case status.Host:
		return "changed on the host"
	case status.Catalog:
		return "changed in the catalog"
	case status.New:
		return "never applied"
	}
	return c.Reason.Text
}

// titledEvents is a table of events.
type titledEvents struct {
	Title, ID string
	Events    []view.Event
}

func titled(title, id string, events []view.Event) titledEvents {
	return titledEvents{title, id, events}
}

// visible replaces hidden characters, apart from those that end a line or separate columns.
func visible(html []byte) []byte {
	return bytes.Map(func(r rune) rune {
		switch {
		case r == '\n' || r == '\t':
			return r
		case hidden(r), r == unicode.ReplacementChar:
			return '\u2423'
		}
		return r
	}, html)
}

// escaped writes characters that nobody sees in JSON as their numbers, so that a terminal shows them.
func escaped(raw []byte) []byte {
	if !bytes.ContainsFunc(raw, hidden) {
		return raw
	}
	var out bytes.Buffer
	for _, r := range string(raw) {
		if !hidden(r) {
			out.WriteRune(r)
			continue
		}
		for _, unit := range utf16.Encode([]rune{r}) {
			fmt.Fprintf(&out, `\u%04x`, unit)
		}
	}
	return out.Bytes()
}

// hidden reports whether nobody sees a character, although it could make a text say something else, such as a mark that turns the writing direction.
func hidden(r rune) bool { return unicode.IsControl(r) || unicode.Is(unicode.Cf, r) }
