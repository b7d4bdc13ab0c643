package sshdconfig

import (
	"bytes"
	"strings"
)

// FirstDirective returns the first line of a text that is no comment, and its keyword
// in lower case.
func FirstDirective(text string) (line, keyword string) {
	for line := range strings.Lines(text) {
		keyword, _ := split(line)
		if keyword != "" {
			return line, keyword
		}
	}
	return "", ""
}

// EndOfGlobalSettings returns the offset of a file's first Match block, or else of its end. A block
// in an included file ends with that file.
func EndOfGlobalSettings(text []byte) int {
	return offsetOf(text, func(keyword string) bool { return keyword == "match" })
}

// StartOfSettings returns the offset of a file's first directive other than Include, or else of
// its end.
func StartOfSettings(text []byte) int {
	return offsetOf(text, func(keyword string) bool { return keyword != "include" })
}

// offsetOf returns where a line can be inserted before the first directive of some kind. That is
// outside the markers of a managed block, whose next update would delete the line.
func offsetOf(text []byte, isWanted func(keyword string) bool) int {
	at := 0
	outside := 0
	isInBlock := false
	for line := range bytes.Lines(text) {
		if !isInBlock {
			outside = at
		}

		keyword, _ := split(string(line))
		if keyword != "" && isWanted(keyword) {
			return outside
		}

		marker := bytes.TrimLeft(line, "# \t")
		staysInBlock := isInBlock && !bytes.HasPrefix(marker, []byte("END "))
		isInBlock = bytes.HasPrefix(marker, []byte("BEGIN ")) || staysInBlock
		at += len(line)
	}
	return at
}
