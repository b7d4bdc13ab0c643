// Package file is the resource type file: a regular file with its content, mode and owners. A symlink at the path is
// replaced and never followed. Anything else at the path is left alone. Without a declared content, the file belongs to others, and
// only its mode and owners are managed.
//
// The plugin never sees a content. It gets digests, and for private files the words match, differs and absent.
package file

import (
	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/read"
	"gyrum.ai/plugins/internal/place"
)

// Observe reads the state of one file.
func Observe(h read.Host, declared guest.Value) guest.Observation {
	stat, err := h.FileStat(declared.GetText("path"))
	if err != nil {
		return guest.Unobservable(err)
	}
	p := place.Place{Declared: declared, Stat: stat}
	if p.Accounts, err = place.Accounts(h, declared); err != nil {
		return guest.Unobservable(err)
	}
	o := guest.Observation{Observed: place.Record(stat), Facts: p.Facts(), PackageMayStart: p.MayCome()}
	if !place.Absent(declared) && !managesContent(declared, stat) {
		return o
	}
	if secret(declared) || stat.Private() {
		return observePrivate(h, declared, stat, o)
	}
	if stat.Exists() && stat.Kind() == place.File {
		digest, err := h.FileDigest(p.Path())
		switch {
		case err != nil && place.Absent(declared):
			return o // a file can be removed without being readable
		case err != nil:
			return guest.Unobservable(err)
		}
		o.Observed = o.Observed.With("size", guest.Int(digest.Size()))
		switch {
		case !digest.TooLarge():
			o.Observed = o.Observed.With("sha256", guest.String(digest.SHA256()))
		case !place.Absent(declared):
			o.Observed = o.Observed.WithText("sha256", "differs") // from every content that can be declared
		}
	}
	return o
}

// observePrivate lets the host compare the content with the declared one. It also asks for a file that does not exist
// yet, so that a wrong secret reference is found before anything changes.
func observePrivate(h read.Host, declared guest.Value, stat read.Stat, o guest.Observation) guest.Observation {
	if stat.Exists() && stat.Kind() != place.File && !secret(declared) || place.Absent(declared) && secret(declared) {
		return o
	}
	found, err := h.ContentMatches(declared.GetText("id"))
	if digest := found.Digest(); err == nil && digest != "" {
		o.Observed = o.Observed.WithText("digest", digest)
	}
	switch {
	case place.Absent(declared):
		return o // a file can be removed without being readable
	case err != nil && err.Code == "secret-unresolved":
		o.Facts = o.Facts.WithText("unresolved", err.Text)
	case err != nil:
		return guest.Unobservable(err)
	case stat.Exists() && stat.Kind() == place.File:
		o.Observed = o.Observed.With("sha256", guest.String(found.Match()))
	}
	return o
}

// managesContent reports whether gyrum compares and writes the content: one is declared, and not only for a file that does not
// exist yet.
func managesContent(declared guest.Value, stat read.Stat) bool {
	return declared.Has("content") && !(declared.Get("once").True() && stat.Kind() == place.File)
}

// secret reports whether the content is a secret or contains some.
func secret(declared guest.Value) bool {
	return declared.Has("secrets") || !declared.Get("content").Get("secret_ref").IsNull()
}
