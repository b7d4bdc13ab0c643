package place

import "gyrum.ai/plugins/guest"

// SecretRefs lists the references in the field secrets.
func SecretRefs(declared guest.Value) (list string) {
	for _, f := range declared.Get("secrets").Fields() {
		list = guest.Join(list, " ", f.Value.GetText("secret_ref"))
	}
	return list
}

// WithSecrets completes the decision to write a part of a file. It blocks it if the fact
// "unresolved" is set.
func WithSecrets(in guest.Input, d *guest.Decision) *guest.Decision {
	if d == nil || d.Verb != "write" || SecretRefs(in.Declared) == "" {
		return d
	}
	if text := in.Facts.GetText("unresolved"); text != "" {
		d.Reason, d.Blocked = guest.Reason{Code: "secret-unresolved", Text: text}, text
	}
	return d
}
