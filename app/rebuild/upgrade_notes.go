package rebuild

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"gyrum.ai/app/rehearse"
	"gyrum.ai/internal/util/lazy"
)

// News is an entry of a package's NEWS.Debian file, in which its maintainer announces an incompatible change.
type News struct {
	// Package is the name of the source package.
	Package string `json:"package"`
	Version string `json:"version"`
	Text    string `json:"text"`
}

var newsHeading = lazy.Regexp(`(?m)^([a-z0-9][a-z0-9+.-]*) \(([^()\s]+)\) .*;.*\n`)

// parseNews returns the distinct entries of some NEWS.Debian files.
func parseNews(files string) []News {
	found := []News{}
	headings := newsHeading().FindAllStringSubmatchIndex(files, -1)
	for i, at := range headings {
		end := len(files)
		if i+1 < len(headings) {
			end = headings[i+1][0]
		}
		body, _, _ := strings.Cut(files[at[1]:end], "\n -- ") // the signature
		entry := News{Package: files[at[2]:at[3]], Version: files[at[4]:at[5]], Text: strings.Trim(body, "\n")}
		if !slices.Contains(found, entry) {
			found = append(found, entry)
		}
	}
	return found
}

func (u *upgrade) readNews() ([]News, error) {
	files, err := u.ask("sh", "-c", "zcat /usr/share/doc/*/NEWS.Debian.gz")
	return parseNews(files), err
}

// unreadNews returns the entries that the old release lacks. Only those of the given source packages count.
func unreadNews(all, old []News, sources map[string]bool) []News {
	return slices.DeleteFunc(all, func(entry News) bool {
		isKnown := slices.ContainsFunc(old, func(other News) bool { return other.Package == entry.Package && other.Version == entry.Version })
		return isKnown || !sources[entry.Package]
	})
}

// collectNews points to the changes that break no service and no probe, such as a kind of SSH key that is no longer accepted.
func (u *upgrade) collectNews() error {
	installed, err := rehearse.Packages().Installed()
	if err != nil {
		return err
	}
	sources := map[string]bool{}
	for _, p := range installed {
		sources[p.Source] = true
	}
	all, err := u.readNews()
	u.result.News = unreadNews(all, u.old.news, sources)
	var names []string
	for _, entry := range u.result.News {
		names = append(names, entry.Package)
	}
	slices.Sort(names)
	if len(names) > 0 {
		u.notShown("changes that packages announce", "-v prints the news of "+strings.Join(slices.Compact(names), ", "))
	}
	return err
}

// noteTemporaryFiles reports if the new release mounts /tmp and this machine does not. A copy never does.
func (u *upgrade) noteTemporaryFiles() error {
	out, err := u.system.Run(nil, "test", "-e", "/usr/lib/systemd/system/local-fs.target.wants/tmp.mount")
	for _, dir := range []string{"/usr/lib/systemd/system/local-fs.target.wants", "/etc/systemd/system", "/run/systemd/generator"} {
		if _, statErr := os.Lstat(dir + "/tmp.mount"); statErr == nil { // it is mounted already, masked, or in /etc/fstab
			return err
		}
	}
	if err == nil && out.Exit == 0 {
		u.notShown("/tmp", u.to+" keeps it in memory, but the copy does not; systemctl mask tmp.mount keeps it on the disk")
	}
	return err
}

// environmentsScript prints the Python environments that have a directory of modules for the interpreter to which they link.
const environmentsScript = `find /opt /srv /usr/local /home /root /var/www /var/lib -maxdepth 7 -name pyvenv.cfg -printf '%h\n' | while IFS= read -r dir; do
	python=$(readlink -e "$dir/bin/python3") && [ -d "$dir/lib/${python##*/}" ] && printf '%s\n' "$dir"
done`

// workingEnvironments returns the directories of the copy's Python environments that fit their interpreter. It runs none of them.
func (u *upgrade) workingEnvironments() ([]string, error) {
	list, err := u.ask("sh", "-c", environmentsScript)
	return slices.Sorted(strings.FieldsFuncSeq(list, func(r rune) bool { return r == '\n' })), err
}

// judgeEnvironments names the Python environments that have lost their modules. No service fails for one that only a job uses.
func (u *upgrade) judgeEnvironments() error {
	if len(u.old.environments) == 0 {
		return nil
	}
	working, err := u.workingEnvironments()
	for _, dir := range u.old.environments {
		if !slices.Contains(working, dir) {
			u.decide(Decision{Kind: OldEnvironment, Subject: dir, Text: fmt.Sprintf("the Python environment %s does not fit the Python of %s", dir, u.to),
				Advice: "Create it again after the upgrade, and install its modules again."})
		}
	}
	return err
}

// modulePathScript prints the directories in which the system's interpreters look for modules, including those of each user's pip.
const modulePathScript = `cd /
/usr/bin/python3 -I -c 'import pwd, sys
print(*sys.path, *(u.pw_dir + "/.local/lib/python%d.%d/site-packages" % sys.version_info[:2] for u in pwd.getpwall()), sep="\n")'
/usr/bin/perl -le 'print for @INC'
/usr/bin/ruby -e 'puts Gem.path.map { |dir| dir + "/gems" }'`

// modulePath returns the directories of the copy from which interpreters load the modules of pip, cpan and gem. Those of packages are
// left out, because the upgrade replaces them.
func (u *upgrade) modulePath() ([]string, error) {
	list, err := u.ask("sh", "-c", modulePathScript)
	dirs := slices.DeleteFunc(strings.Split(list, "\n"), func(dir string) bool {
		isPackaged := strings.HasPrefix(dir, "/usr/") && !strings.HasPrefix(dir, "/usr/local/")
		return isPackaged || !strings.HasPrefix(dir, "/")
	})
	slices.Sort(dirs)
	return slices.Compact(dirs), err
}

// judgeModules names the directories with modules that the new interpreters do not search.
func (u *upgrade) judgeModules() error {
	searched, err := u.modulePath()
	if err != nil {
		return err
	}
	for _, dir := range u.old.modulePath {
		if slices.Contains(searched, dir) {
			continue
		}
		module, err := u.ask("find", dir+"/", "-type", "f", "!", "-name", "*.pyc", "-print", "-quit")
		if err != nil {
			return err
		}
		if module != "" {
			u.decide(Decision{Kind: OldEnvironment, Subject: dir, Text: fmt.Sprintf("no interpreter of %s finds the modules in %s", u.to, dir),
				Advice: "Install these modules again after the upgrade, and remove the old directory."})
		}
	}
	return nil
}
