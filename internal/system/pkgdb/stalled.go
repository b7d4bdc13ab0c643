package pkgdb

import (
	"bytes"
	"fmt"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

const (
	day = 24 * time.Hour
	// patience is how long the lists may be late, so that one failed attempt is no problem.
	patience = 3 * day
	// attemptStamp has the time of apt's last periodic update, even if a repository was unreachable.
	attemptStamp = "/var/lib/apt/periodic/update-stamp"
)

// StalledLists returns a sentence for each security repository whose lists have stopped arriving,
// on a host that is set to update them. An old list may only mean that nothing was published, so it
// then fetches the repository's Release file, and compares the two.
func (d Dpkg) StalledLists(run Run, now time.Time) (problems []string) {
	interval, isSet := updateInterval(run("apt-config", "shell", "enable", "APT::Periodic::Enable",
		"interval", "APT::Periodic::Update-Package-Lists"))
	current := d.ListsTime()
	if !isSet || current.IsZero() {
		return nil
	}

	due := now.Add(-interval - patience)
	for _, r := range d.repositories(run) {
		why := ""
		switch {
		case r.isSecurity() && !r.hasList:
			why = "apt has none"
		case r.isSecurity() && current.Before(due):
			why = d.whyStalled(run, r.uri, r.list, r.release, now, due)
		}
		if why != "" {
			problems = append(problems, "the package lists of "+r.suite()+" have stopped arriving: "+why)
		}
	}
	return problems
}

// MissingSecuritySuite returns the suite with the security updates of a stable Debian that is set
// to install updates by itself and has no security repository. For any other host, it returns "".
func (d Dpkg) MissingSecuritySuite(run Run) string {
	if !d.upgradesByItself(run) {
		return ""
	}

	suite := ""
	for _, r := range d.repositories(run) {
		if r.isSecurity() {
			return ""
		}
		isStable := r.release["origin"] == "Debian" && r.release["version"] != ""
		if isStable {
			codename, _, _ := strings.Cut(r.release["codename"], "-")
			suite = codename + "-security"
		}
	}
	return suite
}

// upgradesByItself reports whether apt's daily job runs unattended-upgrades.
func (d Dpkg) upgradesByItself(run Run) bool {
	_, err := os.Stat(filepath.Join(d.Root, "/usr/bin/unattended-upgrade"))
	if err != nil {
		return false
	}

	_, isSet := updateInterval(run("apt-config", "shell", "enable", "APT::Periodic::Enable",
		"interval", "APT::Periodic::Unattended-Upgrade"))
	return isSet
}

// repository is one of apt's sources.
type repository struct {
	// uri is the URL of its Release file, and list the path of apt's copy.
	uri, list string
	hasList   bool
	release   Release
}

func (r repository) suite() string { return path.Base(path.Dir(r.uri)) }

func (r repository) isSecurity() bool { return r.release.Security() || NamesSecurity(r.suite()) }

// repositories returns those from which apt-get update would fetch lists.
func (d Dpkg) repositories(run Run) (all []repository) {
	releases := d.releases()
	for line := range strings.Lines(run("apt-get", "update", "--print-uris")) {
		uri, rest, _ := strings.Cut(strings.TrimPrefix(line, "'"), "' ")
		name, _, _ := strings.Cut(rest, " ")
		list := filepath.Join(d.Root, "/var/lib/apt/lists", name)
		stem, isRelease := strings.CutSuffix(list, "_InRelease")
		if !isRelease {
			continue
		}
		if releases[stem+"_Release"] != nil { // the repository has no InRelease
			list = stem + "_Release"
			uri = strings.TrimSuffix(uri, "InRelease") + "Release"
		}

		release, hasList := releases[list]
		all = append(all, repository{uri: uri, list: list, hasList: hasList, release: release})
	}
	return all
}

// whyStalled returns "" if an old list is as current as can be expected. Before due, apt
// should have made an attempt.
func (d Dpkg) whyStalled(run Run, uri, list string, release Release, now, due time.Time) string {
	until := release.validUntil()
	hasExpired := !until.IsZero() && until.Before(now)

	published, publishedAt := download(run, uri)
	local, _ := os.ReadFile(list) // releases has just read it
	attempt := modified(filepath.Join(d.Root, attemptStamp))
	wasMissed := attempt.Before(due) || attempt.After(publishedAt) || hasExpired && attempt.After(until)
	switch {
	case published == nil:
		return "the repository cannot be reached"
	case bytes.Equal(local, published) && hasExpired:
		return "they expired on " + until.UTC().Format(time.DateOnly) + ", and the repository has no later ones"
	case !bytes.Equal(local, published) && wasMissed:
		return "those of " + modified(list).UTC().Format(time.DateOnly) + " are not the repository's latest"
	}
	return ""
}

// download fetches a file with apt's proxies and credentials. It returns nil if that fails.
func download(run Run, uri string) (content []byte, published time.Time) {
	dir, err := os.MkdirTemp("", "gyrum-release-")
	if err != nil {
		return nil, published
	}
	defer os.RemoveAll(dir)

	file := filepath.Join(dir, "Release")
	argv := []string{"/usr/lib/apt/apt-helper", "download-file", uri, file}
	parsed, err := url.Parse(uri)
	if err == nil && parsed.User != nil { // every user can read a command line
		password, _ := parsed.User.Password()
		login := fmt.Sprintf("machine %s://%s login %s password %s\n", parsed.Scheme, parsed.Host,
			parsed.User.Username(), password)
		_ = os.WriteFile(dir+"/auth.conf", []byte(login), 0o600) // without it, the download fails
		parsed.User = nil
		argv = []string{argv[0], "-o", "Dir::Etc::netrc=" + dir + "/auth.conf", "download-file", parsed.String(), file}
	}

	run(argv...)
	content, _ = os.ReadFile(file)
	return content, modified(file)
}

// modified returns zero for a missing file.
func modified(file string) time.Time {
	info, err := os.Stat(file)
	if err != nil {
		return time.Time{}
	}
	return info.ModTime()
}

// updateInterval parses what apt-config shell prints for enable and interval. It reports whether
// apt's daily job does that task.
func updateInterval(settings string) (time.Duration, bool) {
	_, value, _ := strings.Cut(settings, "interval='")
	value, _, _ = strings.Cut(value, "'")
	number := strings.TrimRight(value, "smhd")
	count, err := strconv.ParseUint(number, 10, 24)
	switch {
	case strings.Contains(settings, "enable='0'"):
		return 0, false
	case value == "always":
		return day, true
	case err != nil || count == 0:
		return 0, false
	}

	units := map[string]time.Duration{"s": time.Second, "m": time.Minute, "h": time.Hour, "d": day, "": day}
	return max(day, time.Duration(min(count, 50000))*units[value[len(number):]]), true
}
