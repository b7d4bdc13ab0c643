// Package term reports what a terminal can display, and prints a line that shows progress.
package term

import (
	"os"
	"strings"

	"golang.org/x/term"
)

// IsTerminal reports whether a person may be looking at f.
func IsTerminal(f *os.File) bool { return term.IsTerminal(int(f.Fd())) }

// Width returns the number of columns of f. It returns 0 if f is not a terminal or its width is unknown.
func Width(f *os.File) int {
	width, _, _ := term.GetSize(int(f.Fd())) // 0 with an error
	return width
}

// Height is like Width for the number of rows.
func Height(f *os.File) int {
	_, height, _ := term.GetSize(int(f.Fd()))
	return height
}

// Color reports whether to print colours to f. That needs a terminal that is not dumb, and no NO_COLOR (https://no-color.org).
func Color(f *os.File, getenv func(string) string) bool {
	return getenv("NO_COLOR") == "" && getenv("TERM") != "dumb" && IsTerminal(f)
}

// UTF8 reports whether the locale uses UTF-8. It returns true if no locale variable is set, as in most services and containers:
// their logs and terminals use UTF-8.
func UTF8(getenv func(string) string) bool {
	for _, key := range []string{"LC_ALL", "LC_CTYPE", "LANG"} {
		if v := getenv(key); v != "" {
			v = strings.ToLower(v)
			return strings.Contains(v, "utf-8") || strings.Contains(v, "utf8")
		}
	}
	return true
}
