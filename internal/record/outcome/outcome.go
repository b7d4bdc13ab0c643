// Package outcome writes and recognizes the errors in the results of actions on which decisions
// depend. Journals store them as text, so their wording is a format that must not change.
package outcome

import "strings"

// Needless is the error of an action that earlier ones have made unnecessary.
const Needless = needless + "it is as declared"

const (
	needless   = "not necessary any more: "
	notChanged = "not changed"
	refused    = notChanged + ": "
	heldBack   = "held back: "
)

// NeedlessBut is Needless for a resource that still has a warning.
func NeedlessBut(warning string) string { return needless + warning }

// IsNeedless reports whether an error is Needless, or comes from NeedlessBut.
func IsNeedless(text string) bool { return strings.HasPrefix(text, needless) }

// NotChanged returns the error of an action that has failed before it had any effect.
func NotChanged(clause string) string { return notChanged + ", " + clause }

// Refused returns the error of an action whose file a validator or a service's test has refused.
func Refused(why string) string { return refused + why }

// IsNotChanged reports whether an error comes from NotChanged or Refused.
func IsNotChanged(text string) bool { return strings.HasPrefix(text, notChanged) }

// IsRefused reports whether an error comes from Refused.
func IsRefused(text string) bool { return strings.HasPrefix(text, refused) }

// HeldBack returns the error of an action that was not begun. cause begins with the id of the
// resource that has failed.
func HeldBack(cause string) string { return heldBack + cause }

// IsHeldBackBy reports whether an error comes from HeldBack for a resource of some type.
func IsHeldBackBy(text, typ string) bool { return strings.HasPrefix(text, HeldBack(typ+":")) }

// LateRefusal is the error of a test that has refused a file after its action.
type LateRefusal string

func (r LateRefusal) Error() string { return string(r) }
