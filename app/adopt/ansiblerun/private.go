package ansiblerun

import (
	"slices"

	"gyrum.ai/app/discover"
)

// isPrivate reports whether the text of a file must stay out of the roles, as it does in an adopt.
func (d *deriver) isPrivate(path string, raw []byte) bool {
	return d.State.IsClosed(path, d.machine) && !discover.StaysText(path, raw)
}

// addsUnknownWords reports whether a task writes a line or a value with a word that is neither a
// vault value nor in the unencrypted playbook, such as the result of a lookup or a digest.
func (d *deriver) addsUnknownWords(s *step) bool {
	isUnknown := func(word string) bool { return !d.PublicWords[word] }

	for _, piece := range d.Vault.Split(s.arg("line", "value", "block", "content")) {
		if slices.ContainsFunc(alphanumeric().FindAllString(piece.Text, -1), isUnknown) {
			return true
		}
	}
	return false
}
