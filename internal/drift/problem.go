package drift

import "strings"

// This file describes the warnings that are problems. A problem states a fact, says how to
// end it, and keeps its host from being in sync. Every other warning is a note.

// The codes of warnings that several packages need. internal/drift/words.txt has the class of each.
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
	FileDenied      = "file-denied"
	Overridden      = "overridden"
	KeyIgnored      = "key-ignored"
	SkippedFile     = "skipped-file"
	LostAtBoot      = "lost-at-boot"
	BackupFailed    = "backup-failed"
	NotBackedUp     = "not-backed-up"
	// MaybeNotLoaded is the note for a guess that a service has not loaded a file.
	MaybeNotLoaded = "maybe-not-loaded"
	// Uncertain is the note for any other guess, and for what gyrum cannot tell.
	Uncertain = "effect-uncertain"
	// Overruled is the note for what the catalog itself overrules.
	Overruled = "overruled"
)

// PassProblemsVariable names the environment variable with which problems leave the exit code of an
// apply alone, and PassProblems sets it. Units and rehearsals must not fail for a problem.
const (
	PassProblemsVariable = "GYRUM_PASS_PROBLEMS"
	PassProblems         = PassProblemsVariable + "=1"
)

// AboutHost begins a warning that has no resource of its own.
const AboutHost = "about the host, not this resource: "

// Problem is a warning that is shown apart from its item.
type Problem struct {
	Code, Resource string
	// Fact says what is wrong, and Remedy how to end it.
	Fact, Remedy string
}

// ProblemOf returns the problem for the text of a warning, in which a semicolon precedes the
// remedy.
func ProblemOf(code, resource, text string) Problem {
	fact, remedy, _ := strings.Cut(strings.TrimPrefix(text, AboutHost), "; ")
	return Problem{Code: code, Resource: resource, Fact: fact, Remedy: remedy}
}

// String returns the fact with its remedy.
func (p Problem) String() string { return p.Fact + "; " + p.Remedy }
