// Package filediff shows which lines of a file would change, without its secrets.
package filediff

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/crypto/ssh"

	"gyrum.ai/app/discover"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/engine"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/host"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/manualedit"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/words"
)

// MaxSize is the size in bytes up to which contents are compared line by line.
const MaxSize = 1 << 20

// allLines returns the lines that an item will change in a file, or a remark on why it cannot. It
// shows no secret, and a private content only with private. With partly, it shows of a private
// content what the catalog has.
func allLines(ctx context.Context, e *engine.Engine, it drift.Item, private, partly bool) (lines []string, remark string) {
	c, ok, err := e.Compare(ctx, it.Resource.ID, MaxSize)
	switch {
	case !ok:
		return nil, ""
	case err == nil && c.Private && !c.TooLarge && !private && !partly:
		return nil, "the file is " + whyPrivate(c) + ": use --show-private, or run as root at a terminal"
	case whyNoLines(c, err) != "":
		return nil, whyNoLines(c, err)
	case c.Private && !private:
		c.Have = fromCatalog(c)
	case partly:
		c.Have = revealed(ctx, e, it, c.Have, c.Want)
	}
	return withoutSecrets(c.Have, c.Want), ""
}

// fromCatalog returns what a terminal may show of the host's private file: the catalog's present or
// last text, and the type and the comment of each SSH public key.
func fromCatalog(c host.Comparison) []byte {
	if c.WasDeclared {
		return c.Have
	}

	known := strings.Split(string(c.Want), "\n")
	lines := strings.Split(string(c.Have), "\n")
	for i, line := range lines {
		key, comment, _, _, err := ssh.ParseAuthorizedKey([]byte(line))
		if err == nil && !slices.Contains(known, line) {
			lines[i] = strings.TrimSpace(key.Type() + " (hidden) " + comment)
			known = append(known, lines[i])
		}
	}

	c.Have = []byte(strings.Join(lines, "\n"))
	c.Want = []byte(strings.Join(known, "\n"))
	return c.FromCatalog()
}

// revealed returns the host's text of a file with placeholders as adopt --drift would print it. If
// that would refuse the text, or the file has no placeholders, it returns shown.
func revealed(ctx context.Context, e *engine.Engine, it drift.Item, shown, declared []byte) []byte {
	res, _ := e.Resource(it.Resource.ID)
	it.Origin = "" // the rules for its lines are the same whichever side has changed
	edits := e.ManualEdits(ctx, &drift.Report{Items: []drift.Item{it}}, []string{res.ID}, false)
	if len(res.Secrets) == 0 || len(edits) == 0 || edits[0].Content == nil {
		return shown
	}

	text := *edits[0].Content
	// Reading the packages takes long and may download one. Without them, a doubt remains.
	withoutPackages := func() (*discover.Machine, error) { return nil, errors.ErrUnsupported }
	isDoubtful := discover.ThisHost().CheckEdit(res, edits[0], withoutPackages) != nil
	if isDoubtful || discover.HasSecret(manualedit.AddedText(string(declared), string(text))) {
		return shown
	}
	return text
}

// whyNoLines returns why the result of a comparison cannot be shown as lines to anybody, or "".
func whyNoLines(c host.Comparison, err error) string {
	switch {
	case errors.Is(err, host.ErrSecretContent), errors.Is(err, host.ErrOnceSecret):
		return err.Error()
	case err != nil:
		return fmt.Sprintf("the contents cannot be compared: %v", err)
	case c.TooLarge:
		return fmt.Sprintf("too large to compare by lines: more than %d bytes", MaxSize)
	case !IsText(c.Have) || !IsText(c.Want):
		return fmt.Sprintf("not text: %s on the host, %d declared", words.Count(len(c.Have), "byte"), len(c.Want))
	}
	return ""
}

func withoutSecrets(before, after []byte) []string {
	lines := Between(before, after)
	HideSecrets(lines)
	return lines
}

// Limited returns the first lines of a long diff, and a remark if changed ones follow. command
// shows all of them.
func Limited(lines []string, command string) (first []string, remark string) {
	first = lines[:min(len(lines), message.MaxDiffLines)]
	omitted := message.ChangedLines(strings.Join(lines[len(first):], "\n"))
	if omitted == 0 {
		return lines, ""
	}

	all := message.ChangedLines(strings.Join(first, "\n")) + omitted
	return slices.Clip(first), fmt.Sprintf("(this omits %d of %d changed lines; %s shows all)", omitted, all, command)
}

// IsText reports whether people can read a content as lines.
func IsText(b []byte) bool { return utf8.Valid(b) && !slices.Contains(b, 0) }

const placeholderText = `\$\{secret:[\w |-]+\}`

// secretAssignment matches a name like password or token up to its value. Manifests contain no secrets, but a file on the host may.
// The groups match what only looks like one: a placeholder, the tag of sudo rules, and a value that is a placeholder.
var secretAssignment = lazy.Regexp(`(` + placeholderText + `|NOPASSWD:)|(?i:pass(?:word|wd|phrase)?|secret|token|api[_-]?key|private[_-]?key|credentials?)` +
	`["']?\s*[:=]\s*(["']?` + placeholderText + `(?:["'\s,;&]|$))?`)

// secretStart returns the offset of the first value in a line that has the name of a secret, or -1.
func secretStart(line string) int {
	for _, m := range secretAssignment().FindAllStringSubmatchIndex(line, -1) {
		if m[2] < 0 && m[4] < 0 && m[1] < len(line) {
			return m[1]
		}
	}
	return -1
}

// placeholderLine matches a line whose whole value is a placeholder for a secret.
var placeholderLine = lazy.Regexp(`^.\s*["']?[\w.-]+["']?\s*[:=]\s*["']?` + placeholderText + `["']?[,;]?\s*$`)

// aptPin matches the fields of apt_preferences(5) that are named like a secret code.
var aptPin = lazy.Regexp(`(?i)^.Pin(:\s*(release|origin|version|source-version)\s|-Priority:)`)

// variable turns the name of a setting into that of a variable.
var variable = strings.NewReplacer("-", "_", ".", "_")

// setting matches a line that sets something: its beginning, the name and the value.
var setting = lazy.Regexp(`^(.\s*(?:export\s+)?["']?([A-Za-z0-9_.-]+)["']?\s*[:=]\s*)["']?(.*?)["']?[,;]?$`)

// HideSecrets replaces in lines the values that look like secrets, by the rule for manifests (R11) too, and the text of private
// keys.
func HideSecrets(lines []string) {
	key := false
	for i, l := range lines {
		switch {
		case strings.Contains(l, "-----BEGIN") && strings.Contains(l, "PRIVATE KEY"):
			key = true
		case strings.Contains(l, "-----END"):
			key = false
		case l[0] == '@', placeholderLine().MatchString(l):
		case key:
			lines[i] = l[:1] + "(hidden)"
		case aptPin().MatchString(l):
			lines[i] = catalog.Conceal(l)
		default:
			if at := secretStart(l); at >= 0 && !isPlainSetting(l) {
				lines[i] = catalog.Conceal(l[:at]) + "(hidden)"
			} else if m := setting().FindStringSubmatch(l); m != nil && catalog.IsLiteralSecret(variable.Replace(m[2]), m[3]) {
				lines[i] = m[1] + "(hidden)"
			} else {
				lines[i] = catalog.Conceal(l)
			}
		}
	}
}

// isPlainSetting reports whether a line only sets a name to a value that is never a secret, such as a switch.
func isPlainSetting(line string) bool {
	m := setting().FindStringSubmatch(line)
	return m != nil && !catalog.IsLiteralSecret("PASSWORD", m[3])
}

// whyPrivate returns why the lines of a private file are hidden, as the end of "the file is".
func whyPrivate(c host.Comparison) string {
	if c.HasSecrets {
		return "used for secrets"
	}
	return "not world-readable"
}
