package loginpath

import (
	"path"
	"slices"
	"strings"
)

// pamFiles returns the files that some PAM services consist of, and those that their rules for authentication and accounts name, such as the
// list of pam_listfile or the program of pam_exec. read returns the content of a file.
func pamFiles(read func(file string) string, services ...string) (files []string) {
	add := func(list []string, file string) []string {
		if !path.IsAbs(file) {
			file = path.Join("/etc/pam.d", file)
		}
		if slices.Contains(list, file) {
			return list
		}
		return append(list, file)
	}
	for _, service := range services {
		files = add(files, service)
	}
	var named []string
	for i := 0; i < len(files); i++ {
		for line := range strings.Lines(read(files[i])) {
			line, _, _ = strings.Cut(line, "#")
			words := strings.Fields(strings.TrimPrefix(line, "-"))
			switch {
			case len(words) < 2:
			case words[0] == "@include" || words[1] == "include" || words[1] == "substack":
				files = add(files, words[len(words)-1])
			case words[0] == "auth" || words[0] == "account":
				for _, word := range words[2:] {
					if value := word[strings.IndexByte(word, '=')+1:]; path.IsAbs(value) {
						named = add(named, value)
					}
				}
			}
		}
	}
	return append(files, named...)
}
