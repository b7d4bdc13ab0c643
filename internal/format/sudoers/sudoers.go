// Package sudoers reads whom sudoers(5) names. It resolves neither aliases nor includes, and knows no directory service. So it can show
// that a user may run every command, but never that a user may not.
package sudoers

import (
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/util/lazy"
)

const (
	mainFile  = "/etc/sudoers"
	dropInDir = "/etc/sudoers.d"
)

// Files returns the files that sudo and sudo-rs usually read, whether or not they exist. glob lists the paths that match a pattern.
func Files(glob func(pattern string) ([]string, error)) ([]string, error) {
	dropIns, err := glob(dropInDir + "/*")
	dropIns = slices.DeleteFunc(dropIns, func(file string) bool { return strings.ContainsAny(path.Base(file), ".~") })
	return append(dropIns, mainFile, mainFile+"-rs"), err
}

// IsDropIn reports whether a file is in the directory that sudoers usually includes.
func IsDropIn(file string) bool { return path.Dir(file) == dropInDir }

// Entry is a rule, or the definition of a User_Alias.
type Entry struct {
	// Users has users, %groups and aliases, as they are written. For a definition, they are its members.
	Users   []string
	IsAlias bool
	// IsUnrestricted is set for a rule that certainly lets all its users run every command as root.
	IsUnrestricted  bool
	NeedsNoPassword bool
}

var (
	// comment does not match the # that begins a numeric ID.
	comment = lazy.Regexp(`#(\D.*)?$`)
	comma   = lazy.Regexp(`\s*,\s*`)
	// aliasName matches the beginning of each definition in a User_Alias line.
	aliasName = lazy.Regexp(`(^User_Alias|:)\s*\w+\s*=`)
	// everyCommand matches the part of a rule after its equals sign.
	everyCommand = lazy.Regexp(`^\s*(\(\s*(ALL|root)\s*(:[^)!]*)?\))?\s*([A-Z_]+:\s*)*ALL\s*$`)
)

// Parse returns the entries of a text. It skips all other lines.
func Parse(text string) (entries []Entry) {
	for line := range strings.Lines(strings.ReplaceAll(text, "\\\n", " ")) {
		line = comment().ReplaceAllString(strings.TrimSpace(line), "")
		who, what, hasEquals := strings.Cut(comma().ReplaceAllString(line, ","), "=")
		words := strings.Fields(who)
		switch {
		case !hasEquals || len(words) < 2 || strings.HasPrefix(who, "Defaults") || strings.HasPrefix(who, "@"):
		case words[0] == "User_Alias":
			entries = append(entries, Entry{Users: names(aliasName().ReplaceAllString(line, ",")), IsAlias: true})
		case !strings.HasSuffix(words[0], "_Alias"):
			users, hosts := strings.Join(words[:len(words)-1], " "), words[len(words)-1]
			isForAll := hosts == "ALL" && !strings.Contains(users, "!")
			entries = append(entries, Entry{Users: names(users), IsUnrestricted: isForAll && everyCommand().MatchString(what),
				NeedsNoPassword: strings.Contains(what, "NOPASSWD:")})
		}
	}
	return entries
}

// names splits a list with commas.
func names(list string) (all []string) {
	for name := range strings.SplitSeq(list, ",") {
		if name = strings.Trim(name, " \t\""); name != "" {
			all = append(all, name)
		}
	}
	return all
}

// IsShipped reports whether a rule of a file is one that the package of sudo brings, or only concerns root.
func (e Entry) IsShipped(file string) bool {
	only := func(name string) bool { return slices.Equal(e.Users, []string{name}) }
	return only("root") || file == mainFile && (only("%sudo") || only("%admin"))
}
