package lines

import "strings"

// delimited lists the comments that do not end with their line. An opener comes before those that are a prefix of it.
var delimited = []struct{ open, close string }{
	{"<!--", "-->"}, {"/*", "*/"}, {"(*", "*)"}, {"(:", ":)"}, {"--[[", "]]"},
	{"{{/*", "*/}}"}, {"{{!--", "--}}"}, {"{{!", "}}"}, {"{/*", "*/}"}, {"{#", "#}"}, {"{*", "*}"}, {"{-", "-}"},
	{"<%--", "--%>"}, {"<%#", "%>"}, {"<#--", "-->"}, {"<#", "#>"}, {"@*", "*@"},
}

// comment returns a complete comment with a text.
func comment(opener, text string) string {
	for _, d := range delimited {
		if rest, ok := strings.CutPrefix(opener, d.open); !ok || strings.HasSuffix(rest, d.close) {
			continue
		}
		for d.close == "-->" && strings.Contains(text, "--") { // XML forbids it in a comment
			text = strings.ReplaceAll(text, "--", "- -")
		}
		return opener + " " + text + " " + d.close
	}
	return opener + " " + text
}
