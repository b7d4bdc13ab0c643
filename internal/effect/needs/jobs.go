package needs

import (
	"maps"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/crontab"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/system/livestate"
	"gyrum.ai/internal/util/advice"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/subpath"
)

// cronName matches the names of the tables that cron reads.
var cronName = lazy.Regexp(`^[A-Za-z0-9_-]+$`)

// filesNaming returns the files of cron and logrotate that name an account, each with the consequence of its removal.
func (v *Survey) filesNaming(res *drift.Resource, gone bool) (found []string) {
	kind, name := res.Owned()
	var user, group string
	switch {
	case kind == drift.AccountGroup:
		group = name
	case kind != drift.User:
		return nil
	case v.keepsGroup(name, gone):
		user = name
	default:
		user, group = name, name
	}
	for file, text := range v.declaredTexts(gone, crontab.SystemFile, crontab.SystemDir) {
		if user != "" && cronName().MatchString(path.Base(file)) && runsJobAs(text, user) {
			found = append(found, livestate.Shown(file)+" (cron would ignore the whole file)")
		}
	}
	for file, text := range v.declaredTexts(gone, "/etc/logrotate.conf", "/etc/logrotate.d") {
		users, groups := logrotateAccounts(text)
		isNamed := slices.Contains(users, user) || slices.Contains(groups, group)
		if isNamed && !logrotateIgnores().MatchString(file) {
			found = append(found, livestate.Shown(file)+" (logrotate would fail)")
		}
	}
	slices.Sort(found)
	return found
}

// jobsNaming returns the tables and scripts of cron that name a path which a resource is about to remove.
func (v *Survey) jobsNaming(res *drift.Resource, gone bool) (found []string) {
	kind, name := res.Owned()
	removes := func(p string) bool { return subpath.Within(merged(p), merged(name)) }
	switch {
	case gone:
		return nil
	case kind == drift.Package:
		files := packageFiles(v.host, name)
		removes = func(p string) bool { return files[merged(p)] }
	case livestate.IsMount(res):
		name = res.Text("path")
	case !kind.IsPath():
		return nil
	}

	jobs := v.jobPaths()
	if kind != drift.Package && v.jobPlaces[merged(name)] == "" {
		return nil
	}

	for file, paths := range jobs {
		if i := slices.IndexFunc(paths, removes); i >= 0 && !removes(file) {
			found = append(found, livestate.Shown(file)+" (a job uses "+livestate.Shown(paths[i])+")")
		}
	}
	slices.Sort(found)
	return found
}

// jobsOfExpired returns the warning about a user who loses the login, and for whom cron then runs no jobs. It returns "" if there are none.
func (v *Survey) jobsOfExpired(user string) string {
	var found []string
	for file, text := range v.declaredTexts(false, crontab.SystemFile, crontab.SystemDir) {
		if cronName().MatchString(path.Base(file)) && runsJobAs(text, user) {
			found = append(found, livestate.Shown(file))
		}
	}
	own := path.Join(crontab.UserDir, user)
	if text, _ := v.host.ReadSettings(own); len(text) > 0 { // only root can read it
		found = append(found, own)
	}
	if len(found) == 0 {
		return ""
	}
	slices.Sort(found)
	return "it is needed by " + advice.Some(found, 5) + " (cron runs no job of an expired account); change or remove what names it, or keep this"
}

// jobPaths returns the absolute paths in each table and script of cron, as the catalog leaves them.
func (v *Survey) jobPaths() map[string][]string {
	if v.jobs != nil {
		return v.jobs
	}
	v.jobs = map[string][]string{}
	for _, dir := range []string{crontab.SystemDir, crontab.UserDir, "/etc/cron.hourly", "/etc/cron.daily", "/etc/cron.weekly", "/etc/cron.monthly"} {
		for file, text := range v.declaredTexts(false, crontab.SystemFile, dir) {
			if owner := v.host.Owner(file); owner != nil && owner.Text("command") != "" && !declares.Absent(owner) {
				text = owner.Text("command") // its file is generated
			}
			if dir != crontab.UserDir && !cronName().MatchString(path.Base(file)) {
				continue
			}
			v.jobs[file] = pathsInScript(text)
		}
	}

	v.jobPlaces = indexPaths(slices.Concat(slices.Collect(maps.Values(v.jobs))...))
	return v.jobs
}

// pathsInScript returns the absolute paths in the lines of shell commands that are no comments.
func pathsInScript(text string) (paths []string) {
	for line := range strings.Lines(text) {
		words := strings.FieldsFunc(line, func(c rune) bool { return strings.ContainsRune(" \t\r\n\"'`;&|<>()", c) })
		if len(words) > 0 && words[0][0] != '#' {
			paths = append(paths, pathsAmong(words)...)
		}
	}
	return paths
}

// keepsGroup reports whether the group with the name of a user outlasts that user.
func (v *Survey) keepsGroup(name string, gone bool) bool {
	if gone {
		_, exists, err := v.host.GroupID(name)
		return exists && err == nil
	}
	return slices.ContainsFunc(v.host.Resources(), func(res *drift.Resource) bool {
		kind, owned := res.Owned()
		return kind == drift.AccountGroup && owned == name && !declares.Absent(res)
	})
}

// declaredTexts returns a file and those in a directory as the catalog leaves them. Before an apply, it omits the files that the plan
// may yet correct; if it does not, the next check reports them.
func (v *Survey) declaredTexts(applied bool, file, directory string) map[string]string {
	files, _ := v.host.Glob(directory + "/*")
	texts := map[string]string{}
	for _, file := range append(files, file) {
		text, err := livestate.DeclaredText(v.host, file)
		if err == nil && (applied || !v.mayChange(file)) {
			texts[file] = string(text)
		}
	}
	return texts
}

// mayChange reports whether the catalog removes a part of a file, or purges its package.
func (v *Survey) mayChange(file string) bool {
	if v.changing == nil {
		v.changing = map[string]bool{}
		for _, res := range v.host.Resources() {
			_, name := res.Owned()
			switch {
			case !declares.Absent(res):
			case declares.Purges(res):
				for own := range packageFiles(v.host, name) {
					v.changing[own] = true
				}
			case declares.Part(res):
				v.changing[declares.Path(res)] = true
			}
		}
	}
	return v.changing[file]
}

func runsJobAs(text, user string) bool {
	table, _ := crontab.Parse(text, crontab.System) // the jobs of a malformed table count too
	return slices.ContainsFunc(table.Of(crontab.Job), func(job crontab.Line) bool { return job.User == user })
}

// logrotateIgnores matches the usual names of backup copies, which logrotate does not read.
var logrotateIgnores = lazy.Regexp(`(~|,v|\.(bak|disabled|swp|dpkg-\w+|ucf-\w+))$`)

// logrotateAccounts returns the users and groups that the directives of a configuration name.
func logrotateAccounts(text string) (users, groups []string) {
	inScript := false
	for line := range strings.Lines(text) {
		words := strings.FieldsFunc(line, func(c rune) bool { return strings.ContainsRune(" \t\r\n=\"'", c) })
		if len(words) == 0 {
			continue
		}
		directive, owner := words[0], words[1:]
		switch {
		case slices.Contains([]string{"prerotate", "postrotate", "firstaction", "lastaction", "preremove", "endscript"}, directive):
			inScript = directive != "endscript"
			continue
		case inScript || !slices.Contains([]string{"su", "create", "createolddir"}, directive):
			continue
		}
		hasMode := directive != "su" && len(owner) > 0 && strings.Trim(owner[0], "01234567") == ""
		if hasMode {
			owner = owner[1:]
		}
		if len(owner) > 0 {
			users = append(users, owner[0])
		}
		if len(owner) > 1 {
			groups = append(groups, owner[1])
		}
	}
	return users, groups
}
