// Package shell words the commands that plugins print. A plugin cannot import internal/tool.
package shell

import "strings"

// Quote returns a text as one argument of a shell command. It adds quotes only if the text needs them.
func Quote(argument string) string {
	if argument != "" && !strings.ContainsAny(argument, " \t\r\n\"'`\\$&;|<>(){}[]*?!#~^") {
		return argument
	}
	return "'" + strings.ReplaceAll(argument, "'", `'\''`) + "'"
}
