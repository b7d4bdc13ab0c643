// Package inert has the rules about valid declarations that have no effect, such as a file whose name cron skips. Lint and every plan
// report them. They are never errors, also not in a strict catalog.
//
// To show a new rule in plans, either add it to Find, or report a warning while a role is read and add its name to lasting.
package inert

import (
	"bytes"
	"slices"
	"strings"

	"gyrum.ai/engine/catalog/internal/manifest"
	"gyrum.ai/engine/catalog/internal/tree"
	"gyrum.ai/internal/manifest/document"
)

// The rules that only this package and lint report.
const (
	RuleSkipped = "skipped-file"
	RuleStep    = "cron-step"
	RuleJob     = "job-ignored"
	RuleMode    = "file-mode"
)

// lasting has the rules whose warnings appear in the plans of the hosts that they concern. Each is also a reason code.
var lasting = []string{RuleSkipped, RuleStep, RuleJob, RuleMode, manifest.RulePlaceholder, manifest.RuleSlip,
	document.RuleValue}

// Lasts reports whether plans show the warnings of a rule.
func Lasts(rule string) bool { return slices.Contains(lasting, rule) }

// Finding is a declaration without effect.
type Finding struct {
	manifest.Pitfall
	// IsFact is set if the declaration certainly lacks the effect that its author meant.
	IsFact bool
	// WithoutValues is set if the finding holds only in a role that takes no values.
	WithoutValues bool
	// AllowedAs is the rule that a comment names to allow the finding, if that is not its own.
	AllowedAs string
}

// finder collects the findings of one role.
type finder struct{ found []Finding }

// Find returns the findings about the valid resources of a role.
func Find(ro *manifest.Role, dir *tree.Directory) []Finding {
	var f finder
	for i := range ro.Resources {
		d := &ro.Resources[i]
		if len(d.Wrong) > 0 {
			continue
		}
		before := len(f.found)
		f.placeholders(d)
		source := f.source(d, dir)
		if len(f.found) == before {
			f.stray(d, source)
		}
		if d.Path != "" && d.Node.Str("state") != "absent" {
			f.skipped(d)
			f.program(d)
			f.jobs(d)
		}
	}
	return f.found
}

func (f *finder) warn(d *manifest.Declared, rule, message, hint string) *Finding {
	f.found = append(f.found, Finding{Pitfall: manifest.Pitfall{Of: d, Rule: rule, Message: message, Hint: hint, Uncertain: true}})
	return &f.found[len(f.found)-1]
}

// Allowances has, for each line of a manifest, the rules that the comments directly above it name
// in the form "# lint:allow RULE".
type Allowances map[int][]string

// ReadAllowances returns the allowances of a manifest.
func ReadAllowances(source []byte) Allowances {
	const mark = "lint:allow "
	if !bytes.Contains(source, []byte(mark)) {
		return nil
	}

	allowed := Allowances{}
	var rules []string
	for i, line := range strings.Split(string(source), "\n") {
		if len(rules) > 0 {
			allowed[i+1] = rules
		}
		comment, isComment := strings.CutPrefix(strings.TrimSpace(line), "#")
		if !isComment {
			rules = nil
		} else if rule, allows := strings.CutPrefix(strings.TrimSpace(comment), mark); allows {
			rules = append(rules, rule)
		}
	}
	return allowed
}
