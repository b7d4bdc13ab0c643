// Package problem lists the warnings that are problems. A problem states a fact, says how to end it,
// and reaches alerts. Every other warning is a note.
package problem

import (
	"slices"
	"strings"
)

// The codes of the problems. A guess or a prediction with such a code is a note, so whoever finds
// the fact sets drift.Reason.Problem.
const (
	CannotRun       = "cannot-run"
	NotLoaded       = "not-loaded"
	NotCompiled     = "not-compiled"
	CertificateLost = "certificate-lost"
	GroupRetained   = "group-retained"
	GroupMissing    = "group-missing"
	DataMoved       = "old-definition"
	DroppedAccess   = "dropped-access"
	ACLMasked       = "acl-masked"
	Complaint       = "complaint"
)

// Codes has all of them.
var Codes = []string{
	CannotRun, NotLoaded, NotCompiled, CertificateLost, GroupRetained, GroupMissing, DataMoved, DroppedAccess,
	ACLMasked, Complaint,
}

// IsCode reports whether a warning with a code can be a problem.
func IsCode(code string) bool { return slices.Contains(Codes, code) }

// AboutHost begins a warning that has no resource of its own.
const AboutHost = "about the host, not this resource: "

// Problem is a warning that is shown apart from its item.
type Problem struct {
	Code, Resource string
	// Fact says what is wrong, and Remedy how to end it.
	Fact, Remedy string
}

// Of returns the problem for the text of a warning, in which a semicolon precedes the remedy.
func Of(code, resource, text string) Problem {
	fact, remedy, _ := strings.Cut(strings.TrimPrefix(text, AboutHost), "; ")
	return Problem{Code: code, Resource: resource, Fact: fact, Remedy: remedy}
}

// String returns the fact with its remedy.
func (p Problem) String() string { return p.Fact + "; " + p.Remedy }
