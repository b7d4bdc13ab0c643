package placeholder

import (
	"slices"
	"strings"

	"gyrum.ai/internal/format/passwd"
	"gyrum.ai/internal/util/lazy"
)

// special has the characters that files give a meaning, by the quote that is open.
var special = map[string]string{"": " \t\r\n\"'`\\$&|;<>()#*?[]{}~", `"`: "\r\n\"`\\$", `'`: "\r\n'\\"}

// openQuote matches a line. Its group is the quote that is open at its end, if there is one.
var openQuote = lazy.Regexp(`^(?:\\.|[^"']|"(?:\\.|[^"\\])*"|'[^']*')*(["']?)`)

var (
	cronOrUnit      = lazy.Regexp(`^/(etc/(crontab$|cron\.d/|systemd/system/)|var/spool/cron/)`)
	shellName       = lazy.Regexp(`(\.(ba)?sh|/\.?(bashrc|profile))$`)
	environmentName = lazy.Regexp(`^/etc/default/|[/._-]env(ironment)?(\.\w+)?$`)
	// expandingName matches other programs that expand variables, and Compose files.
	expandingName = lazy.Regexp(`/s?bin/|\.(php|p[lm])$|compose[^/]*\.ya?ml$`)
	// expandingText matches a Compose file, PHP, or a file of variables that a script may source.
	expandingText = lazy.Regexp(`(?m)^(services:|<\?php|\s*export |[A-Z][A-Z0-9_]*=|\w+=")`)
	// urlPassword matches a URL up to its password.
	urlPassword = lazy.Regexp(`://[^\s/@:]*:$`)
	// passwordEntry matches a line of a password file, whose last field ends only with the line.
	passwordEntry = lazy.Regexp(`^[\w.@-]+:\$\{secret:[\w-]+\}\r?$`)
)

// IsScript reports whether a file is a script, judged by its name and its first line.
func IsScript(path, text string) bool {
	return shellName().MatchString(path) || strings.HasPrefix(text, "#!")
}

// IsEnvironmentFile reports whether a path has the name of an environment file.
func IsEnvironmentFile(path string) bool { return environmentName().MatchString(path) }

// expandsVariables reports whether a dollar sign in a file probably begins a variable.
func expandsVariables(path, text string) bool {
	isForShell := IsScript(path, text) || IsEnvironmentFile(path) || cronOrUnit().MatchString(path)
	return isForShell || expandingName().MatchString(path) || expandingText().MatchString(text)
}

// Unfit returns the numbers of the lines in a file's text in which a selected placeholder writes a
// special character of a value without escaping it. A placeholder that is alone on its line holds
// any value. A password hash, or an entry of a password file, is unfit only where variables expand.
func Unfit(path, text string, selects func(name string) bool, value string) (lines []int) {
	readsPercent := cronOrUnit().MatchString(path)
	isLiteral := !expandsVariables(path, text) && !strings.ContainsAny(value, "\n\\")
	if isLiteral && passwd.HashMethod(value) != "" {
		return nil
	}

	for i, line := range strings.Split(text, "\n") {
		t, _ := Parse(line) // the catalog has refused a malformed one
		isAlone := len(t.Uses) == 1 && strings.TrimSpace(t.Uses[0].Before+t.Rest) == ""
		isEntry := isLiteral && passwordEntry().MatchString(line)
		if isAlone || isEntry {
			continue
		}

		before := ""
		for _, u := range t.Uses {
			before += u.Before
			unescaped := unescapedBy(u.Filter, openQuote().FindStringSubmatch(before)[1], readsPercent)
			if u.Filter == "" && urlPassword().MatchString(before) {
				unescaped += "/@?#"
			}
			if selects(u.Name) && strings.ContainsAny(value, unescaped) {
				lines = append(lines, i+1)
			}
		}
	}
	return lines
}

// unescapedBy returns the special characters that a filter leaves as they are inside a quote.
func unescapedBy(filter, quote string, readsPercent bool) (characters string) {
	isQuotedTwice := filter == "shell" && quote != ""
	if filter == "" || filter == Cron || isQuotedTwice { // cron protects nothing from the shell
		characters = special[quote]
	}
	if readsPercent && !slices.Contains([]string{Cron, Systemd, Raw}, filter) {
		characters += "%"
	}
	return characters
}
