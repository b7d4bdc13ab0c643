package approval

import (
	"errors"
	"fmt"
)

// UndoOnSince is the first version of gyrum that knows Text.UndoOn.
const UndoOnSince = "0.12.0"

// onFailure is the value of Text.UndoOn that comes with Text.UndoOnFailure.
const onFailure = "failure"

// undoing says what a host does with each value of Text.UndoOn.
var undoing = map[string]string{
	"":        "A host keeps an apply that fails or brings a service down.",
	"never":   "A host undoes nothing, not even a lock-out (undo_on: never).",
	"lockout": "A host undoes only an apply that locks every administrator out (undo_on: lockout).",
	"outage": "A host undoes an apply that locks every administrator out. It also undoes one that brings a " +
		"service down, unless the undo could do more harm (undo_on: outage).",
	"unhealthy": "A host undoes an apply that locks every administrator out. It also undoes one that brings a " +
		"service down or makes it answer wrongly, unless the undo could do more harm (undo_on: unhealthy).",
	onFailure: "A host that fails undoes its own apply. Commands and old secret values cannot be restored.",
}

// SetUndoOn gives the approval of an apply its policy for automatic undos.
func (t *Text) SetUndoOn(policy string) {
	t.UndoOn = policy
	t.UndoOnFailure = policy == onFailure
}

// UndoPolicy returns the value of undo_on that the signers have chosen, or "" if there is none.
func (t Text) UndoPolicy() string {
	if t.UndoOnFailure {
		return onFailure
	}
	return t.UndoOn
}

// Undoing says in sentences which of its applies a host undoes by itself. It returns "" if no host
// applies the catalog.
func (t Text) Undoing() string {
	if t.Undo != "" || t.Patch != nil || t.ForNoHost() {
		return ""
	}
	return undoing[t.UndoPolicy()]
}

func (t *Text) checkUndoOn() error {
	switch {
	case t.UndoOn == "":
		return nil
	case undoing[t.UndoOn] == "":
		return fmt.Errorf("undo_on: this gyrum does not know the value %.40q; upgrade gyrum", t.UndoOn)
	case t.Undo != "" || t.Patch != nil:
		return errors.New("only the approval of an apply has undo_on")
	case t.UndoOnFailure != (t.UndoOn == onFailure):
		return errors.New("undo_on_failure belongs to undo_on: failure")
	}
	return nil
}

// sharedUndoOn returns two texts without UndoOn if one of them lacks it. That signer has not seen
// the policy, so the approval holds without it.
func sharedUndoOn(a, b Text) (Text, Text) {
	if a.UndoOn == "" || b.UndoOn == "" {
		a.UndoOn, b.UndoOn = "", ""
	}
	return a, b
}
