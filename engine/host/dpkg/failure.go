package dpkg

import (
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/words"
	"path"
	"regexp"
	"strings"
)

var (
	// errorMessage matches the warning directly before an error of apt or dpkg, if there is one, and
	// that error with its indented lines.
	errorMessage = lazy.Regexp(`(?m)^(W: .*\n)?((?:E: |dpkg: error).*(?:\n .*)*)`)
	// failedFetch matches apt's report of a file that it could not fetch or verify, and the reason.
	failedFetch = lazy.Regexp(`(?m)^Err:.*((?:\n .*)+)`)
)

// errorLines returns the errors of apt and dpkg with their reasons, and without the other output.
// If there are none, it returns the last lines.
func errorLines(output string) string {
	fetches := failedFetch().FindAllStringSubmatch(output, -1)
	var errs string
	for _, message := range errorMessage().FindAllStringSubmatch(output, -1) {
		if fetches == nil { // then apt gives the reason as a warning
			errs += message[1]
		}
		errs += words.OneLine(message[2]) + "\n"
	}
	if errs == "" {
		return lastLines(output)
	}

	for _, fetch := range fetches {
		if !strings.Contains(errs, words.OneLine(fetch[1])) {
			errs = words.OneLine(fetch[0]) + "\n" + errs
		}
	}
	return lastLines(errs)
}

// progress matches the lines that apt and dpkg also print when everything goes well.
var progress = lazy.Regexp(`^(Reading |Building |After this operation|Need to get |Get:|Fetched |\(Reading database|Selecting previously |` +
	`Preparing to |debconf: delaying |\d+ upgraded, |\d+ not fully |dpkg: too many errors|Processing was halted|.* is already the newest version)`)

// failureText returns the end of the output of a failed change without its progress lines, and where to read the
// rest.
func failureText(words string) string {
	var said strings.Builder
	for line := range strings.Lines(words) {
		if !progress().MatchString(line) {
			said.WriteString(line)
		}
	}
	return lastLines(said.String()) + "; /var/log/apt/term.log has all of it: fix what failed there and try again"
}

// failedPackages returns the packages in the list that dpkg prints at the end of a run with errors. It names a package, or
// the archive that it could not unpack. apt gives archives a number if it passes many.
func failedPackages(words string) []string {
	_, list, _ := strings.Cut(words, "\nErrors were encountered while processing:\n")
	var names []string
	for line := range strings.Lines(list) {
		name, indented := strings.CutPrefix(line, " ")
		if !indented {
			break
		}
		name = strings.TrimSpace(name)
		if strings.Contains(name, "/") {
			dir, file := path.Split(name)
			name, _, _ = strings.Cut(file, "_")
			if strings.Contains(dir, "apt-dpkg-install-") {
				_, name, _ = strings.Cut(name, "-")
			}
		}
		names = append(names, name)
	}
	return names
}

// section matches the lines with which dpkg turns to another package.
var section = lazy.Regexp(`(?m)^(Selecting previously|Preparing to unpack|Setting up|Processing triggers for|dpkg: dependency problems|Errors were encountered)`)

// wordsAbout returns the part of dpkg's output in which it reports an error of one package, or all of it if there is none.
func wordsAbout(words string, t target) string {
	starts := append(section().FindAllStringIndex(words, -1), []int{len(words)})
	for i, start := range starts[:len(starts)-1] {
		part := words[start[0]:starts[i+1][0]]
		first, _, _ := strings.Cut(part, "\n")
		name := regexp.MustCompile(`[ /-]` + regexp.QuoteMeta(baseNames(changesOf([]target{t}))[0]) + `[ :_]`)
		if name.MatchString(first+" ") && (strings.Contains(part, "dpkg: error") || strings.HasPrefix(part, "dpkg: dependency")) {
			return part
		}
	}
	return words
}
