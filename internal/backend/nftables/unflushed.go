package nftables

import (
	"regexp"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/lazy"
)

// serviceScript is what nftables.service loads.
const serviceScript = "/etc/nftables.conf"

var (
	// tableCommand finds the verb, the family and the name in a statement about a table or a rule.
	tableCommand = lazy.Regexp(`^(?:(add|create|insert|flush|delete|destroy)\s+)?(?:table|rule)\s+(?:(ip6?|inet|arp|bridge|netdev)\s+)?([^\s{]+)`)
	// notARule matches what a chain can have without changing the fate of a packet.
	notARule = lazy.Regexp(`^(type\s.*|policy\s+accept|)$`)
)

// unflushedWarning warns that the administrator's own rules pile up, if the role of a table takes flush ruleset out of their file.
func unflushedWarning(r Host, table *drift.Resource) string {
	removesFlush := func(res *drift.Resource) bool {
		if res.Role != table.Role || res.Text("path") != serviceScript || res.Text("match") == "" {
			return false
		}
		matches, err := regexp.MatchString(res.Text("match"), "flush ruleset")
		return err == nil && matches
	}
	if !slices.ContainsFunc(r.Resources(), removesFlush) || !accumulates(withIncludes(r, serviceScript)) {
		return ""
	}
	return serviceScript + " has rules of its own, but no flush ruleset, so each reload adds them again and a deleted rule stays in force; " +
		"move them into an nftables_table"
}

// withIncludes returns the text of a script, followed by those of the files that it includes. It leaves out what cannot be read.
func withIncludes(r Host, script string) string {
	var all strings.Builder
	files := []string{script}
	for i := 0; i < len(files); i++ {
		text, _ := r.ReadSettings(files[i])
		all.WriteString(string(text) + "\n")
		for _, pattern := range Includes(string(text), []string{"/etc"}) {
			found, _ := r.Glob(pattern)
			files = append(files, slices.DeleteFunc(found, func(file string) bool { return slices.Contains(files, file) })...)
		}
	}
	return all.String()
}

// accumulates reports whether a script adds rules to a table that it has not emptied before.
func accumulates(script string) bool {
	if Flushes(script) {
		return false
	}
	emptied := map[Table]bool{}
	for _, s := range statements(withoutComments(script)) {
		m := tableCommand().FindStringSubmatch(s)
		if m == nil {
			continue
		}
		verb, table := m[1], Table{Family: m[2], Name: m[3]}
		if table.Family == "" {
			table.Family = "ip"
		}
		isRule := strings.HasPrefix(strings.TrimSpace(strings.TrimPrefix(s, verb)), "rule")
		switch {
		case verb == "flush" || verb == "delete" || verb == "destroy":
			emptied[table] = emptied[table] || !isRule
		case !emptied[table] && (isRule || hasRules(strings.TrimSpace(s[len(m[0]):]))):
			return true
		}
	}
	return false
}

// hasRules reports whether the block of a table, with its braces, has a chain with a rule, or includes a file.
func hasRules(table string) bool {
	isRule := func(s string) bool { return !notARule().MatchString(s) }
	body := strings.TrimSuffix(strings.TrimPrefix(table, "{"), "}")
	return slices.ContainsFunc(statements(body), func(s string) bool {
		m := block().FindStringSubmatch(s)
		return strings.HasPrefix(s, "include") || m != nil && m[1] == "chain" && slices.ContainsFunc(statements(m[3]), isRule)
	})
}
