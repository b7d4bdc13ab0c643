package nftables

import (
	"slices"
	"strings"

	"gyrum.ai/internal/util/lazy"
)

var (
	element = lazy.Regexp(`(?:"[^"]*"|[^",])+`)
	filled  = lazy.Regexp(`\b(?:add|update) @(\S+) \{`)
)

// Stable returns the rules in the output of nft --stateless list table, without what traffic and time change: the elements of dynamic
// sets and those that expire. Other elements are sorted, one on each line. nft can load the result.
func Stable(listing string) string {
	_, body, _ := strings.Cut(strings.TrimSuffix(strings.TrimSpace(listing), "}"), "\n")
	byTraffic := map[string]bool{}
	var out, elements []string
	for line := range strings.Lines(body) {
		for _, m := range filled().FindAllStringSubmatch(stringOrComment().ReplaceAllString(line, ""), -1) {
			byTraffic[m[1]] = true
		}
	}
	var inSet, dynamic, inElements bool
	for line := range strings.Lines(body) {
		line = strings.TrimSpace(line)
		word, rest, _ := strings.Cut(line, " ")
		switch {
		case line == "":
			continue
		case inElements || inSet && word == "elements":
			list, last := strings.CutSuffix(strings.TrimPrefix(line, "elements = {"), "}")
			for _, e := range element().FindAllString(list, -1) {
				if !dynamic && !strings.Contains(stringOrComment().ReplaceAllString(e, ""), " timeout ") {
					elements = append(elements, strings.TrimSpace(e)+",")
				}
			}
			if inElements = !last; last && len(elements) > 0 {
				slices.Sort(elements)
				out, elements = append(append(append(out, "elements = {"), elements...), "}"), nil
			}
			continue
		case strings.HasSuffix(line, " {"):
			inSet, dynamic = word == "set" || word == "map", byTraffic[strings.TrimSuffix(rest, " {")]
		case inSet && (word == "timeout" || word == "flags" && strings.Contains(rest, "dynamic")):
			dynamic = true
		case inSet && word == "size":
			line, _, _ = strings.Cut(line, "#") // newer versions append the number of elements
		}
		out = append(out, strings.TrimSpace(line))
	}
	return strings.Join(out, "\n")
}
