package tool

import "strings"

// plainInShell are the characters that have no meaning of their own in an argument.
const plainInShell = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789@%+=:,./_-"

// ShellQuote returns a text as one argument of a shell command. It adds quotes only if the text needs them.
func ShellQuote(text string) string {
	if text != "" && strings.Trim(text, plainInShell) == "" {
		return text
	}
	return "'" + InSingleQuotes(text) + "'"
}

// ShellWords returns texts as the words of a shell command.
func ShellWords(texts []string) string {
	words := make([]string, len(texts))
	for i, text := range texts {
		words[i] = ShellQuote(text)
	}
	return strings.Join(words, " ")
}

// InSingleQuotes escapes a text that a shell will read between single quotes.
func InSingleQuotes(text string) string { return strings.ReplaceAll(text, "'", `'\''`) }

// SystemdQuote returns a text as one word of a command line in a unit file.
func SystemdQuote(text string) string {
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`, "\r", `\r`, "%", "%%", "$", "$$").Replace(text) + `"`
}
