package command

import (
	"slices"
	"strings"

	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/internal/shell"
	"gyrum.ai/plugins/internal/warning"
)

// Diff decides whether the command must run. With idempotent: false it always runs, and the item is a warning and not
// a drift, because the host does not differ from its declaration.
func Diff(in guest.Input) *guest.Decision {
	d := &guest.Decision{Verb: "run", Params: guest.Object(), Changes: changes(in.Declared)}
	for _, name := range []string{"run", "creates", "removes", "cwd", "env", "timeout", "user"} {
		if v := in.Declared.Get(name); !v.IsNull() {
			d.Params = d.Params.With(name, v)
		}
	}
	switch {
	case in.Declared.Has("idempotent") && !in.Declared.Get("idempotent").True():
		d.Severity, d.Repeats = guest.SeverityWarn, true
		d.Reason = guest.Reason{Code: "not-idempotent", Text: "declared idempotent: false, so every apply runs it"}
	default:
		if d.Reason = due(in); d.Reason.Code == "" {
			return doubt(in)
		}
	}
	if user := in.Declared.GetText("user"); user != "" && !in.Facts.Get("user_exists").True() {
		d.Needs = []guest.Need{{Kind: guest.NeedUser, Name: user, Text: "the user " + user + " does not exist; declare it before this, or the package that creates it"}}
	}
	return d
}

// due returns why the command has to run, and no reason if it has not.
func due(in guest.Input) guest.Reason {
	switch changed := in.Facts.Get("changed").Texts(); {
	case in.Facts.Get("creates").True():
		return guest.Reason{Code: "not-run", Text: in.Declared.GetText("creates") + " does not exist"}
	case in.Facts.Get("removes").True():
		return guest.Reason{Code: "not-removed", Text: in.Declared.GetText("removes") + " exists"}
	case in.Facts.Get("never").True():
		return guest.Reason{Code: "not-run", Text: "has never succeeded on this host"}
	case len(changed) > 0:
		return guest.Reason{Code: "inputs-changed", Text: "changed since it last succeeded: " + guest.Words(changed)}
	case slices.Contains(in.Inputs, in.Declared.GetText("id")):
		return guest.Reason{Code: "rerun", Text: "named by --rerun"}
	case len(in.Inputs) > 0:
		return guest.Reason{Code: "inputs-changed", Text: "this plan changes what it depends on: " + guest.Words(in.Inputs)}
	}
	return guest.Reason{}
}

// doubt warns of a command that is not due, although its work may not be done.
func doubt(in guest.Input) *guest.Decision {
	rerun := "apply with --rerun " + in.Declared.GetText("id")
	switch doubts := in.Facts.Get("doubts"); {
	case doubts.Has("unfinished"):
		return warning.Decision("run-unfinished", "is not due, but its last run failed or was killed; "+rerun+", or give it a new id if its work is complete")
	case doubts.Has("dangling"):
		return warning.Decision("target-missing", in.Declared.GetText("creates")+" is a symlink to nothing; remove the link, or "+rerun)
	}
	return nil
}

// changes lists everything that the command does. People approve exactly what they see, so nothing is shortened.
func changes(declared guest.Value) []guest.Change {
	list := append([]guest.Change{{What: "run", To: text(declared.Get("run"))}}, guest.Set(declared, "creates", "removes", "user")...)
	for _, v := range declared.Get("env").Fields() {
		list = append(list, guest.Change{What: "env " + v.Name, To: guest.Shown(v.Value)})
	}
	return append(list, guest.Set(declared, "cwd", "timeout")...)
}

// text returns the script, or the arguments quoted as for a shell.
func text(run guest.Value) string {
	if run.Kind() == guest.KindString {
		return strings.TrimRight(run.Text(), "\n")
	}
	var all []string
	for _, argument := range run.Texts() {
		all = append(all, shell.Quote(argument))
	}
	return strings.Join(all, " ")
}
