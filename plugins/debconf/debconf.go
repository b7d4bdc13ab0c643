// Package debconf is the resource type debconf: the answer to a question that a package asks when it is installed.
package debconf

import (
	"slices"

	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/live"
	"gyrum.ai/plugins/guest/read"
	"gyrum.ai/plugins/guest/write"
	"gyrum.ai/plugins/internal/answer"
	"gyrum.ai/plugins/internal/warning"
)

const password = "password"

// Observe reads one answer. A question that has only its default counts as absent.
func Observe(h read.Host, declared guest.Value) guest.Observation {
	id := declared.GetText("id")
	owner, err := h.Package(declared.GetText("package"))
	if err != nil {
		return guest.Unobservable(err)
	}
	query := "value"
	if declared.Has(password) {
		query = password
	}
	reply, err := h.ProgramQuery(id, query)
	// The removal of a password declares none. Only root can run its query.
	if query != password && answer.Lines(reply.Output()).Get("type") == password {
		reply, err = h.ProgramQuery(id, password)
	}
	if o := live.Unanswered(reply.Value, err); o != nil {
		return *o
	}

	question := answer.Lines(reply.Output())
	o := guest.Observation{Facts: guest.Record("question", reply.Output()).With("installed", guest.Bool(owner.Installed()))}
	switch {
	case question.Has("value"):
		o.Observed = guest.Record("value", question.Get("value")).With("seen", guest.Bool(question.Has("seen")))
	case question.Has("stored") && declared.Has(password) && declared.GetText("state") != "absent":
		comparison, err := h.ProgramQuery(id, "compare")
		if o := live.Unanswered(comparison.Value, err); o != nil {
			return *o
		}
		o.Observed = guest.Record(password, "differs")
		if comparison.Matches() {
			o.Observed = guest.Record(password, "match")
		}
	case question.Has("stored"):
		o.Observed = guest.Record(password, "set")
	}
	if owner.Installed() && isUnread(declared, o.Observed, question) {
		o.Facts = o.Facts.With("unread", guest.Bool(true))
	}
	return o
}

// Diff compares one answer with its declaration.
func Diff(in guest.Input) *guest.Decision {
	if d := answer.Await(in, "/usr/bin/perl", "value", password); d != nil {
		return d
	}
	question := answer.Lines(in.Facts.GetText("question"))
	var d *guest.Decision
	switch {
	case in.Declared.GetText("state") == "absent":
		return remove(in, question)
	case in.Declared.Has(password):
		d = setPassword(in, question)
	case in.Declared.Has("value"):
		d = setValue(in, question)
	}
	if d != nil && d.Severity == guest.SeverityError {
		return d
	}
	code, text := doubt(in, question)
	switch {
	case d == nil:
		return warning.Decision(code, text)
	case code == notAChoice && !question.Has("computed"):
		d.Blocked = text
	default:
		warning.Add(d, text)
	}
	return d
}

func remove(in guest.Input, question answer.Lines) *guest.Decision {
	// A reset stores the default as the value.
	isReset := question.Has("default") && !question.Has("seen") && !question.Has("preseeded")
	if in.Observed.IsNull() || isReset {
		return nil
	}
	steps := []guest.Value{live.Step("reset")}
	if question.Has("preseeded") { // no package has registered the question
		steps = append(steps, live.Step("unregister"))
	}
	d := live.Decide("remove", "present", "has an answer, declared absent", steps...)
	d.Changes = []guest.Change{{What: "remove the answer", To: question.Get("value")}}
	return d
}

func setPassword(in guest.Input, question answer.Lines) *guest.Decision {
	// Most packages erase a password once they have used it. To store it again would only leave it on the disk.
	isConsumed := in.Observed.IsNull() && in.Facts.Get("installed").True() && question.Get("type") == password && !question.Has("preseeded")
	switch {
	case question.Has("type") && question.Get("type") != password:
		return guest.ErrorDecision("attributes-differ", "it is not a password question, so every user could read the answer; declare value")
	case isConsumed || in.Observed.GetText(password) == "match":
		return nil
	}
	d := decide(in, live.Step("set_password"))
	d.Changes = []guest.Change{{What: "new password"}}
	return d
}

func setValue(in guest.Input, question answer.Lines) *guest.Decision {
	want := valueOf(in.Declared)
	// debconf-set-selections overwrites the type of a question, so a known one is passed on.
	kind := question.Get("type")
	isGuessed := kind == "" || question.Has("preseeded") && kind != password
	switch {
	case isGuessed && (want == "true" || want == "false"):
		kind = "boolean"
	case isGuessed:
		kind = "string"
	case kind == password:
		return guest.ErrorDecision("attributes-differ", "it is a password question; declare password with a secret reference")
	case kind == "boolean" && want != "true" && want != "false":
		return guest.ErrorDecision("attributes-differ", "the answer to this question is true or false")
	}

	seen := in.Declared.Get("seen")
	hasValue := question.Has("value") && sameAnswer(question.Get("value"), want, kind)
	if hasValue && (seen.IsNull() || seen.True() == question.Has("seen")) {
		return nil
	}
	steps := []guest.Value{live.Step("set", "kind", kind)}
	if !seen.IsNull() && !seen.True() {
		steps = append(steps, live.Step("unsee"))
	}
	d := decide(in, steps...)
	d.Changes = nil
	if !hasValue {
		d.Changes = []guest.Change{{What: "value", From: question.Get("value"), To: guest.Shown(guest.String(want))}}
	}
	if !seen.IsNull() && seen.True() != question.Has("seen") {
		d.Changes = append(d.Changes, guest.Changes(guest.Object().With("seen", guest.Bool(!seen.True())), in.Declared, "seen")...)
	}
	return d
}

// valueOf returns the declared answer as debconf stores it.
func valueOf(declared guest.Value) string {
	value := declared.Get("value")
	if value.Kind() == guest.KindString {
		return value.Text()
	}
	return string(guest.Encode(value))
}

func decide(in guest.Input, steps ...guest.Value) *guest.Decision {
	question := answer.Lines(in.Facts.GetText("question"))
	if in.Facts.Get("unread").True() && !question.Has("configured") && !question.Has("shared") {
		steps = append([]guest.Value{live.Step("mark", "answer", configuredAnswer(question))}, steps...)
	}
	if in.Observed.IsNull() {
		return live.Decide("write", "missing", "has no answer", steps...)
	}
	return live.Decide("write", "attributes-differ", "has another answer", steps...)
}

// sameAnswer reports whether two answers are equal. A package may store the choices of a multiselect in its own order.
func sameAnswer(have, want, kind string) bool {
	if kind != "multiselect" {
		return have == want
	}
	stored := choices(have)
	declared := choices(want)
	return includes(stored, declared) && includes(declared, stored)
}

// choices splits the answer to a multiselect. A comma without a space separates nothing.
func choices(value string) []string {
	parts := live.Split(value, ", ")
	for i := range parts {
		for len(parts[i]) > 0 && parts[i][0] == ' ' {
			parts[i] = parts[i][1:]
		}
	}
	return parts
}

func includes(all, some []string) bool {
	return !slices.ContainsFunc(some, func(choice string) bool { return !slices.Contains(all, choice) })
}

// Apply runs the commands of the plan.
func Apply(_ read.Host, h write.Host, declared guest.Value, action guest.Action) (guest.Value, *guest.Error) {
	if action.Verb != "write" && action.Verb != "remove" {
		return guest.Null, guest.UnknownVerb(action)
	}
	return guest.Null, h.ProgramChange(declared.GetText("id"))
}
