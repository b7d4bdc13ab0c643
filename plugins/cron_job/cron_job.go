// Package cronjob is the resource type cron_job: one job in its own file in /etc/cron.d. The definition derives the path and the content.
// The rest is as for the type file, except that a job that cron would reject is never in sync.
package cronjob

import (
	"cmp"
	"slices"
	"strings"

	"gyrum.ai/plugins/file"
	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/read"
	"gyrum.ai/plugins/guest/write"
	"gyrum.ai/plugins/internal/place"
	"gyrum.ai/plugins/internal/warning"
)

// maxCommand is the length in bytes above which Debian's cron ignores the file.
const maxCommand = 998

// Observe reads the state of the file, and whether the job's user exists.
func Observe(h read.Host, declared guest.Value) guest.Observation {
	o := file.Observe(h, declared)
	if place.Absent(declared) || o.Facts.IsNull() {
		return o
	}
	accounts, err := h.Account(declared.GetText("user"), "")
	if err != nil {
		return guest.Unobservable(err)
	}
	o.Facts = o.Facts.With("user_exists", guest.Bool(accounts.User().Exists()))
	if (read.Stat{Value: o.Facts.Get("stat")}).JobRefused() != "" {
		o.Inputs = append(o.Inputs, "user:"+declared.GetText("user"))
	}
	return o
}

// Diff compares the file with the declared job.
func Diff(in guest.Input) *guest.Decision {
	d := file.Diff(in)
	if place.Absent(in.Declared) {
		if d != nil {
			d.Note = guest.Join(d.Note, "; ", place.FromInput(in).Stat.JobWarning())
		}
		return d
	}
	if c := strings.TrimSuffix(in.Declared.GetText("command"), "\n"); len(c)+strings.Count(c, "%")+strings.Count(c, `\`) > maxCommand {
		return guest.ErrorDecision("too-large", "cron rejects a command of more than 998 bytes after escaping; move it into a script")
	}
	p := place.FromInput(in)
	switch {
	case p.Stat.Kind() != place.File || d != nil && d.Verb == "write":
	case p.Stat.Links() > 1:
		d = writeAgain(p, guest.Reason{Code: "kind-differs", Text: "cron ignores a file with several hard links"})
		d.Note = "cron ignores a file with several hard links, so it is replaced by a copy"
	case p.Stat.JobStale() != "":
		d = writeAgain(p, guest.Reason{Code: "job-ignored", Text: p.Stat.JobStale()})
		d.Note = p.Stat.JobStale() + ", so it is written again"
	}
	if user := in.Declared.GetText("user"); !in.Facts.Get("user_exists").True() {
		if d == nil {
			d = &guest.Decision{Verb: "write", Params: place.FromInput(in).Params(),
				Reason: guest.Reason{Code: "missing", Text: "cron ignores the job because its user does not exist"}}
		}
		d.Needs = append(d.Needs, guest.Need{Kind: guest.NeedUser, Name: user,
			Text: "the user " + user + " does not exist; declare it before this, or the package that creates it"})
	}
	if d != nil && d.Verb == "write" {
		d.Changes = append(guest.Set(in.Declared, "schedule", "user", "search_path", "command"), d.Changes...)
	}
	refused := p.Stat.JobRefused()
	if refused != "" {
		refused = "cron does not run the job, because " + refused
	}
	switch {
	case d != nil:
		warning.Add(d, guest.Join(refused, "; ", p.Stat.JobWarning()))
	case refused != "" && !slices.Contains(in.Inputs, "user:"+in.Declared.GetText("user")): // the plan may renew the account
		return guest.ErrorDecision("job-ignored", refused)
	default:
		code := cmp.Or(p.Stat.JobWarningCode(), "job-ignored")
		return warning.Decision(code, guest.Join(p.Stat.JobWarning(), "; ", refused))
	}
	return d
}

// writeAgain returns the decision to replace a file that has the declared content.
func writeAgain(p place.Place, reason guest.Reason) *guest.Decision {
	content := p.Declared.Get("content")
	return p.Rewrite(p.Params().With("sha256", content.Get("sha256")).With("size", content.Get("size")), guest.Object(), reason)
}

// Apply performs one action on the file.
func Apply(r read.Host, w write.Host, declared guest.Value, action guest.Action) (guest.Value, *guest.Error) {
	return file.Apply(r, w, declared, action)
}
