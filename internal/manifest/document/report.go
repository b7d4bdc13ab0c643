package document

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/util/words"
)

// The severities of a finding.
const (
	SeverityError = "error"
	SeverityWarn  = "warn"
)

// The rules besides R1 to R13 that a finding can name.
const (
	RuleRead    = "unreadable"
	RuleSyntax  = "syntax"
	RuleUnknown = "unknown-field"
	RuleMissing = "missing-field"
	RuleType    = "wrong-type"
	RuleValue   = "wrong-value"
	RuleFields  = "fields"
	RuleLock    = "lock"
	RuleRole    = "cue-role"
	RuleMachine = "machine"
	RuleOwnType = "own-type"
)

// Finding is one mistake in a catalog, with its position and a hint how to correct it.
type Finding struct {
	// Pos is the position of the mistake. Its file is relative to the catalog's root.
	Pos drift.Position
	// Rule is the ID of one of the rules that catalog.Rules describes, such as R1 or RuleValue.
	Rule string
	// Severity is error or warn. A host has no plan while one of its findings is an error.
	Severity string
	// Message describes the mistake and names the resource and the field. It never contains the
	// value of a variable, a content, or a text that looks like a secret (R11).
	Message string
	// Hint describes how to correct the mistake. It may be empty.
	Hint string
	// Path is the path of the field in the file, such as resources[3].mode.
	Path string
}

// String returns the finding in the form file:line:column: rule: message; hint.
func (f Finding) String() string {
	text := f.Rule + ": " + f.Message
	if f.Severity == SeverityWarn {
		text = "warning: " + text
	}
	if f.Hint != "" {
		text += "; " + f.Hint
	}
	return f.Pos.String() + ": " + text
}

// Report collects the findings of one file.
type Report struct {
	File string
	// Resource is the name that messages use for the current resource instead of its index in the list.
	Resource string
	Findings []Finding
	// Base is the path of the current resource. Wrong lists the paths below it that have a finding, such as ".mode" or
	// ".restart_on[0]"; "" is the resource itself. Wrong includes the findings beyond maxFindings.
	Base  string
	Wrong []string
	// beyond is the number of findings beyond maxFindings. One finding stands for all of them.
	beyond int
	// severity is the severity of the next finding when it is not an error.
	severity string
}

// Add adds a finding at a position.
func (r *Report) Add(line, column int, rule, path, message, hint string) {
	if r.Base != "" {
		r.Wrong = append(r.Wrong, strings.TrimPrefix(path, r.Base))
	}
	f := Finding{Pos: drift.Position{File: r.File, Line: line, Column: column}, Rule: rule, Severity: cmp.Or(r.severity, SeverityError)}
	if len(r.Findings) >= maxFindings {
		r.more(f)
		return
	}
	if where := r.where(path); where != "" {
		message = where + ": " + message
	}
	f.Message, f.Hint, f.Path = schema.Conceal(words.Printable(message)), schema.Conceal(words.Printable(hint)), path
	r.Findings = append(r.Findings, f)
}

// more counts a finding beyond maxFindings. One finding, at the position of the first, stands for all of them.
func (r *Report) more(f Finding) {
	if r.beyond++; r.beyond == 1 {
		f.Message, f.Hint = "one more in this file, which is not shown", "fix the other errors in this file first"
		r.Findings = append(r.Findings, f)
		return
	}
	last := &r.Findings[len(r.Findings)-1]
	last.Message = fmt.Sprintf("the first of %d more in this file, which are not shown", r.beyond)
	if f.Severity == SeverityError {
		last.Severity = SeverityError
	}
}

// where returns a readable name of a field: its resource and the path below it.
func (r *Report) where(path string) string {
	item, below, _ := strings.Cut(path, ".")
	if r.Resource == "" || !strings.HasPrefix(item, "resources[") {
		return path
	}
	if below == "" {
		return r.Resource
	}
	return r.Resource + ": " + below
}

// At adds a finding at the position of a node.
func (r *Report) At(n *Node, rule, path, message, hint string) {
	r.Add(n.Line, n.Column, rule, path, message, hint)
}

// Warn adds a warning. A warning does not prevent the use of the catalog.
func (r *Report) Warn(n *Node, rule, at, message, hint string) {
	r.severity = SeverityWarn
	r.At(n, rule, at, message, hint)
	r.severity = ""
}

// AddIn adds a finding about another file.
func (r *Report) AddIn(file string, line, column int, rule, path, message, hint string) {
	in := &Report{File: file}
	in.Add(line, column, rule, "", message, hint)
	in.Findings[0].Path = path
	r.Findings = append(r.Findings, in.Findings...)
}

// Right reports whether a field has no finding among the paths in wrong.
func Right(wrong []string, field string) bool {
	return !slices.ContainsFunc(wrong, func(at string) bool {
		rest, of := strings.CutPrefix(at, "."+field)
		return of && (rest == "" || rest[0] == '.' || rest[0] == '[')
	})
}

// Has reports whether a path has a finding.
func (r *Report) Has(path string) bool {
	return slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.Path == path })
}
