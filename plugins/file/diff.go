package file

import (
	"strings"

	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/internal/place"
)

// Diff compares one file with its declaration.
func Diff(in guest.Input) *guest.Decision {
	p := place.FromInput(in)
	if place.Absent(in.Declared) {
		if !p.Stat.Exists() {
			return p.Gone(in, place.File)
		}
		d := p.Remove()
		if size := in.Observed.Get("size"); !size.IsNull() {
			d.Changes = append(d.Changes, guest.Change{To: bytes(size.Number())})
		}
		return d
	}
	d := present(in, p)
	if text := in.Facts.GetText("unresolved"); text != "" {
		// Without the secret the content never counts as equal, so present always returned a decision to write.
		d.Reason = guest.Reason{Code: "secret-unresolved", Text: text}
		d.Blocked = text
	}
	d = place.WithOverride(d, p.Stat.OverriddenCode(), p.Stat.Overridden())
	if in.Declared.GetText("type") != "file" { // the types that build on this one have more urgent findings
		return d
	}
	return p.OrACL(d)
}

func present(in guest.Input, p place.Place) *guest.Decision {
	if !managesContent(in.Declared, p.Stat) {
		return access(p)
	}
	if !p.Stat.Exists() {
		return p.Missing(params(p), contents(p.Declared))
	}
	switch p.Stat.Kind() {
	case place.File:
		if from, differs := content(in); differs {
			return p.Rewrite(params(p), from, guest.Reason{Code: "content-differs", Text: "the content differs"}, change(in))
		}
		return p.Metadata()
	case place.Symlink:
		return p.ReplaceLink(params(p), contents(p.Declared))
	}
	return p.InTheWay("write", params(p), place.File)
}

// access compares only mode and owners. The file must exist.
func access(p place.Place) *guest.Decision {
	verb := "chmod"
	if p.Declared.Has("owner") || p.Declared.Has("group") {
		verb = "chown"
	}
	var params guest.Value
	for _, name := range []string{"mode", "owner", "group"} {
		if p.Declared.Has(name) {
			params = params.With(name, p.Declared.Get(name))
		}
	}
	switch {
	case !p.Stat.Exists():
		return &guest.Decision{
			Verb: verb, Params: params, Changes: guest.Set(p.Declared, "mode", "owner", "group"),
			Reason: guest.Reason{Code: "missing", Text: "does not exist"},
			Needs: []guest.Need{{Kind: guest.NeedFile, Name: p.Path(), Text: p.Path() + " does not exist, and no content is declared for it; " +
				"declare before this the package or command that creates it, or give content or source"}},
		}
	case p.Stat.Kind() != place.File:
		return p.InTheWay(verb, params, place.File)
	}
	return p.Metadata()
}

// content reports whether the content differs. from is what the item shows of the old content.
func content(in guest.Input) (from guest.Value, differs bool) {
	found := in.Observed.GetText("sha256")
	if secret(in.Declared) || found == "match" || found == "differs" { // for a private file these words are all that is known
		return guest.Object(), found != "match"
	}
	from = guest.Record("sha256", found)
	return from, found != in.Declared.Get("content").GetText("sha256")
}

// contents describes the content of a new file: its size, or the name of the secret.
func contents(declared guest.Value) guest.Change {
	content := declared.Get("content")
	if declared.Has("secrets") {
		return guest.Change{What: "content with secrets", To: place.SecretRefs(declared)}
	}
	if secret(declared) {
		return guest.Change{What: "content from secret", To: content.GetText("secret_ref")}
	}
	return guest.Change{To: bytes(content.Get("size").Number())}
}

// change describes how the content changes: the beginnings of both digests, or that the content differs. Of a private
// content it shows the keyed digest, which tells nothing but whether it is the same as in another report. Of a file that is
// too large for a digest it shows the size.
func change(in guest.Input) guest.Change {
	found := in.Observed.GetText("sha256")
	if size := in.Observed.Get("size"); found == "differs" && !size.IsNull() {
		return guest.Change{What: "content", From: bytes(size.Number()), To: bytes(in.Declared.Get("content").Get("size").Number())}
	}
	if !secret(in.Declared) {
		if _, digest, keyed := strings.Cut(in.Observed.GetText("digest"), ":"); keyed {
			found = digest
		}
		return guest.Change{What: "content", From: short(found), To: short(in.Declared.Get("content").GetText("sha256"))}
	}
	c := contents(in.Declared)
	if found == "differs" && !in.Declared.Has("secrets") { // otherwise the secret could not be read, and there is nothing to compare
		c.What = "content differs from secret"
	}
	return c
}

func short(digest string) string { return digest[:min(7, len(digest))] }

// bytes returns a size for people, such as 117 B or 1.2 KiB.
func bytes(n int64) string {
	if n < 1024 {
		return decimal(n) + " B"
	}
	scale, unit := int64(1), ""
	for _, unit = range []string{" KiB", " MiB", " GiB"} {
		if scale *= 1024; n < scale*1024 {
			break
		}
	}
	tenths := n/scale*10 + (n%scale*10+scale/2)/scale
	return decimal(tenths/10) + "." + decimal(tenths%10) + unit
}

func decimal(n int64) string { return guest.Shown(guest.Int(n)) }

func params(p place.Place) guest.Value {
	content := p.Declared.Get("content")
	if content.Has("secret_ref") {
		return p.Params().With("secret_ref", content.Get("secret_ref"))
	}
	return p.Params().With("sha256", content.Get("sha256")).With("size", content.Get("size"))
}
