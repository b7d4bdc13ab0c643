package place

import (
	"strings"

	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/read"
)

// SecretRefs lists the references in the field secrets.
func SecretRefs(declared guest.Value) (list string) {
	for _, f := range declared.Get("secrets").Fields() {
		list = guest.Join(list, " ", f.Value.GetText("secret_ref"))
	}
	return list
}

// WithSecrets completes the decision to write a part of a file. It blocks it if the fact "unresolved" is set, and warns if every user could
// read a secret.
func WithSecrets(in guest.Input, d *guest.Decision) *guest.Decision {
	if d == nil || d.Verb != "write" || SecretRefs(in.Declared) == "" {
		return d
	}
	if text := in.Facts.GetText("unresolved"); text != "" {
		d.Reason, d.Blocked = guest.Reason{Code: "secret-unresolved", Text: text}, text
	}
	mode := in.Declared.GetText("create")
	if stat := (read.Stat{Value: in.Facts.Get("stat")}); stat.Exists() {
		mode = stat.Mode()
	}
	if mode != "" && strings.IndexByte("4567", mode[len(mode)-1]) >= 0 {
		d.Note = guest.Join(d.Note, "; ", "the secret goes into a world-readable file (mode "+mode+")")
	}
	return d
}
