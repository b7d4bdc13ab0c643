package sshdconfig

import "strings"

// Listener is a running sshd.
type Listener struct {
	// Unit is the service that it runs in, and Options its command line options, as Load takes them.
	Unit, Options string
}

// ListenerOptions returns the options in the process title of a listening sshd. The title has lost their quotes, so the value of -o extends to the next option.
func ListenerOptions(title string) (options string, ok bool) {
	command, _, listens := strings.Cut(title, " [listener]")
	if !listens || !strings.HasPrefix(command, "sshd: ") {
		return "", false
	}
	for _, option := range strings.Split(command, " -")[1:] {
		if value, is := strings.CutPrefix(option, "o"); is {
			option = `o "` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(strings.TrimSpace(value)) + `"`
		}
		options += " -" + option
	}
	return options, true
}

// SameOptions reports whether two command lines differ at most in quotes and blanks.
func SameOptions(a, b string) bool {
	bare := strings.NewReplacer(`"`, "", " ", "")
	return bare.Replace(a) == bare.Replace(b)
}
