package controller

import (
	"slices"

	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/advice"
)

// unfitLines returns the lines whose placeholders would not escape the values of some age secrets,
// by resource.
func unfitLines(resources []drift.Resource, values map[string][]byte) map[string][]string {
	lines := map[string][]string{}
	decrypt := func(file string) []byte { return values[file] }
	for i, r := range resources {
		own := resources[i : i+1]
		for _, file := range remote.EncryptedFiles(own) {
			lines[r.ID] = append(lines[r.ID], catalog.UnfitLines(own, file, string(values[file]), decrypt)...)
		}
	}
	return lines
}

// warnOfUnfitSecrets names the lines that the plan would write with an unescaped secret.
func (c *Controller) warnOfUnfitSecrets() {
	var lines []string
	for _, h := range c.hosts {
		for id := range h.planned.Changes {
			lines = append(lines, h.unfit[id]...)
		}
	}

	slices.Sort(lines)
	for _, line := range slices.Compact(lines) {
		c.Say("warning: a secret has a space, a quote or another special character, which is not escaped in %s; %s",
			text.Clean(line), advice.UnescapedSecret)
	}
}
