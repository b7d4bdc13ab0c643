package pkgdb

import "strings"

// Conffile is a configuration file as its package has shipped it.
type Conffile struct{ Package, MD5 string }

func (Dpkg) Owner(run Run, pattern string) string {
	for line := range strings.Lines(run("dpkg-query", "--search", pattern)) {
		owners, _, found := strings.Cut(line, ": ")
		first, _, _ := strings.Cut(owners, ",")
		if found && !strings.Contains(first, " ") { // otherwise, the line is about a diversion
			return BaseName(first)
		}
	}
	return ""
}

func (Dpkg) Conffiles(run Run) map[string]Conffile {
	files := map[string]Conffile{}
	var owner string
	for line := range strings.Lines(run("dpkg-query", "--show", `--showformat=${Package}\n${Conffiles}\n`)) {
		switch words := strings.Fields(line); len(words) {
		case 1:
			owner = words[0]
		case 2: // a third word marks a file that the package has dropped
			files[words[0]] = Conffile{Package: owner, MD5: words[1]}
		}
	}
	return files
}
