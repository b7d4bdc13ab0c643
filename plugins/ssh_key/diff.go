package sshkey

import (
	"cmp"

	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/read"
	"gyrum.ai/plugins/internal/warning"
)

// Diff compares one key with its declaration.
func Diff(in guest.Input) *guest.Decision {
	key, exists := read.Key{Value: in.Facts.Get("key")}, in.Facts.Get("exists").True()
	user := in.Declared.GetText("user")
	there := exists && key.Managed() > 0
	if in.Declared.GetText("state") == "absent" {
		if !exists {
			return nil
		}
		return revoke(key, in.Declared.GetText("key"))
	}
	d := &guest.Decision{Verb: "write", Params: guest.Record("key", in.Declared.GetText("key")), Changes: []guest.Change{{What: "add", To: in.Declared.GetText("key")}},
		Reason: guest.Reason{Code: "missing", Text: user + " cannot log in with this key"}}
	if !exists {
		d.Needs = []guest.Need{{Kind: guest.NeedUser, Name: user, Text: "the user " + user + " does not exist; declare it before this"}}
	}
	if key.Home() != "" {
		text := "the home directory " + key.Home() + " does not exist; declare the user " + user +
			" with create_home: true before this"
		d.Needs = append(d.Needs, guest.Need{Kind: guest.NeedPath, Name: key.Home(), Text: text})
	}
	ignored := key.Ignored()
	if ignored == "" && key.Open() != "" {
		ignored = "sshd ignores the file, because users other than " + user + " can write to " + key.Open() +
			"; give it to " + user + " or root, and run chmod go-w " + key.Open()
	}
	warning.Add(d, ignored)
	switch {
	case in.Observed.Get("same").True():
		return warning.Decision(cmp.Or(key.Code(), "key-ignored"), ignored)
	case there:
		d.Changes[0].What = "replace by"
		d.Reason = guest.Reason{Code: "line-differs", Text: "the key has other options or another comment"}
		if key.Managed() > 1 {
			d.Reason.Text = "the key is in several lines"
		}
	}
	if copies := key.Get("copies").Texts(); len(copies) > 0 {
		d.Params = d.Params.With("copies", key.Get("copies"))
		d.Reason = guest.Reason{Code: "line-differs", Text: "the key has other options or another comment in " + guest.Words(copies)}
	}
	return d
}

// revoke decides about a key that is declared absent.
func revoke(key read.Key, line string) *guest.Decision {
	files := key.Get("copies").Texts()
	if key.Managed() > 0 {
		files = append([]string{key.Path()}, files...)
	}
	d := &guest.Decision{Verb: "remove", Changes: []guest.Change{{What: "remove", To: "key " + line}}}
	switch {
	case len(files) > 0:
	case key.Shared() != "":
		files = []string{key.Shared()}
		d.Blocked = "sshd reads " + key.Shared() + " for other users too; remove the key there, for example with an absent line"
	case key.Accepted() != "":
		return warning.Decision(cmp.Or(key.Code(), "key-unverified"), key.Accepted())
	case key.Unverified():
		return &guest.Decision{Verb: "noop", Severity: guest.SeverityWarn, Reason: guest.Reason{Code: "key-unverified",
			Text: "sshd's AuthorizedKeysCommand may still supply the key; remove it at that source, and list it in sshd's RevokedKeys file"}}
	default:
		return nil
	}
	if d.Params = guest.Record("path", files[0]); len(files) > 1 {
		d.Params = d.Params.With("copies", guest.Strings(files[1:]))
	}
	d.Reason = guest.Reason{Code: "present", Text: "the key is in " + guest.Words(files) + ", declared absent"}
	return d
}
