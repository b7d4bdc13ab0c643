package discover

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/app/discover/passwords"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/lines"
	"gyrum.ai/internal/util/linediff"
)

// maxQuoted is the number of edited lines that an omission shows.
const maxQuoted = 3

// furtherEdits lists the packaged files that the catalog declares by lines, and that differ from the package's version in others.
func (p *proposal) furtherEdits() {
	var paths []string
	for _, res := range p.known.Resources {
		if res.Type == "line" && !slices.Contains(paths, res.Text("path")) {
			paths = append(paths, res.Text("path"))
		}
	}
	for _, path := range paths {
		declared := p.declaredAt(path)
		f := p.m.look(path)
		rules, onlyLines := lineRules(declared)
		if f == nil || f.tooLarge || f.target != "" || !onlyLines {
			continue
		}
		detail := describeFurtherEdits(f, p.m.original(f), rules)
		if detail != "" {
			r := p.role(roleSystem, systemText)
			r.Omitted = append(r.Omitted, Omission{What: "further edits of " + path, Reason: Skipped, Detail: detail, Adopt: []string{"file:" + path}})
		}
	}
}

// lineRules returns the rules of some resources, and whether each of them is a single line.
func lineRules(declared []drift.Resource) (rules []lines.Rule, onlyLines bool) {
	for _, res := range declared {
		if res.Type != "line" || res.Text("block") != "" {
			return nil, false
		}
		rule := lines.Rule{Line: res.Text("line")}
		if match := res.Text("match"); match != "" {
			rule.Match = regexp.MustCompile(match) // validation has compiled it
		}
		rules = append(rules, rule)
	}
	return rules, true
}

// describeFurtherEdits returns how a file differs from its original in lines that no rule manages, or "".
func describeFurtherEdits(f *file, shipped original, rules []lines.Rule) string {
	if !shipped.isPackaged {
		return ""
	}
	if !shipped.isExact {
		return "checks compare only the declared lines, and the package's version is not available to compare the others"
	}
	before, now := shipped.raw, f.raw
	for _, rule := range rules {
		before, now = rule.Remove(before), rule.Remove(now)
	}
	old, new := strings.Split(string(before), "\n"), strings.Split(string(now), "\n")
	var edits []string
	for _, h := range linediff.Hunks(old, new) {
		for _, line := range new[h.NewFrom:h.NewTo] {
			edits = append(edits, quoteLine(f, line))
		}
		for _, line := range old[min(h.From+h.NewTo-h.NewFrom, h.To):h.To] {
			edits = append(edits, "the removal of "+strconv.Quote(line))
		}
	}
	if len(edits) == 0 {
		return ""
	}
	if len(edits) > maxQuoted {
		edits = append(edits[:maxQuoted], fmt.Sprint(len(edits)-maxQuoted, " more"))
	}
	return "checks compare only the declared lines, and miss " + strings.Join(edits, ", ")
}

// quoteLine returns an edited line for a report, unless it may have a secret.
func quoteLine(f *file, line string) string {
	if f.private || isHidden(f) || HasSecret([]byte(line)) || !passwords.Vocabulary(nil).IsPlain(line) {
		return "a line that is not shown"
	}
	return strconv.Quote(line)
}
