package pkgdb

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gyrum.ai/internal/format/aptsource"
)

// fetchedStamp has the time at which gyrum last fetched all package lists. apt's update-success-stamp is no substitute: its hook also
// runs when a source is unreachable.
const fetchedStamp = "/var/lib/apt/periodic/gyrum-update-stamp"

// NamesSecurity reports whether the last word of a repository's suite, codename or label is "security".
func NamesSecurity(name string) bool {
	return strings.EqualFold(name[strings.LastIndexAny(name, "-/ ")+1:], "security")
}

// Release is the single-line fields of a repository's Release file, by their names in lower case.
type Release map[string]string

// ParseRelease parses a Release file, or the signed text of an InRelease file.
func ParseRelease(text string) Release {
	if strings.HasPrefix(text, "-----BEGIN PGP") {
		_, text, _ = strings.Cut(text, "\n\n")
	}
	var short strings.Builder
	for line := range strings.Lines(text) {
		if line[0] != ' ' { // the checksums have thousands of lines
			short.WriteString(line)
		}
	}
	for fields := range aptsource.Stanzas(short.String()) {
		return fields
	}
	return nil
}

// HasChecksums reports whether the file lists the repository's index files. apt then fetches no others.
func (r Release) HasChecksums() bool {
	return slices.ContainsFunc([]string{"sha512", "sha256", "sha1", "md5sum"}, func(field string) bool {
		_, has := r[field]
		return has
	})
}

// Security reports whether the repository has security updates.
func (r Release) Security() bool {
	return NamesSecurity(r["suite"]) || NamesSecurity(r["codename"]) || NamesSecurity(r["label"])
}

// validUntil returns when the repository promises to have published again, or zero.
func (r Release) validUntil() time.Time {
	for _, layout := range []string{"Mon, 2 Jan 2006 15:04:05 MST", "Mon, 2 Jan 2006 15:04:05 -0700"} {
		until, err := time.Parse(layout, r["valid-until"])
		if err == nil {
			return until
		}
	}
	return time.Time{}
}

// lists returns the files in apt's directory of package lists whose names end with a pattern.
func (d Dpkg) lists(ending string) []string {
	files, _ := filepath.Glob(filepath.Join(d.Root, "/var/lib/apt/lists/*"+ending))
	return files
}

// releases returns apt's copies of the Release files by their paths.
func (d Dpkg) releases() map[string]Release {
	all := map[string]Release{}
	for _, file := range append(d.lists("_InRelease"), d.lists("_Release")...) {
		raw, _ := os.ReadFile(file) // an unreadable one has no fields
		all[file] = ParseRelease(string(raw))
	}
	return all
}

// RecordFetch notes that all package lists have just been fetched.
func (d Dpkg) RecordFetch() error {
	return os.WriteFile(filepath.Join(d.Root, fetchedStamp), nil, 0o644)
}

// ListsTime returns when the lists of all security repositories were last known to be current, or zero if there are no lists. Without
// such a repository, all lists count. apt gives a file the time at which it was published, so it can be more current, but not less.
func (d Dpkg) ListsTime() (at time.Time) {
	packages := d.lists("Packages*")
	if len(packages) == 0 {
		return at
	}
	var security, all []string
	for file, r := range d.releases() {
		if all = append(all, file); r.Security() {
			security = append(security, file)
		}
		packages = slices.DeleteFunc(packages, func(p string) bool { return strings.HasPrefix(p, file[:strings.LastIndexByte(file, '_')+1]) })
	}
	if security == nil {
		security = append(all, packages...) // the remaining lists have no Release file
	}
	for _, file := range security {
		if info, err := os.Stat(file); err == nil && (at.IsZero() || info.ModTime().Before(at)) {
			at = info.ModTime()
		}
	}
	if info, err := os.Stat(filepath.Join(d.Root, fetchedStamp)); err == nil && info.ModTime().After(at) {
		at = info.ModTime()
	}
	return at.UTC().Truncate(time.Second)
}

// Caveats returns the reasons, visible without running apt, why the package lists may not show all updates of the machine.
func (d Dpkg) Caveats(now time.Time) (notes []string) {
	origins := map[string]bool{}
	for file, r := range d.releases() {
		origins[r["origin"]] = true
		until := r.validUntil()
		if !until.IsZero() && until.Before(now) {
			notes = append(notes, fmt.Sprintf("the package list of %s expired on %s, so it may lack updates",
				cmp.Or(r["codename"], r["suite"], filepath.Base(file)), until.UTC().Format(time.DateOnly)))
		}
	}
	slices.Sort(notes)
	if origins["Ubuntu"] && !(origins["UbuntuESM"] && origins["UbuntuESMApps"]) {
		notes = append(notes, "fixes that only Ubuntu Pro has are not counted; see pro security-status")
	}
	if snaps, _ := filepath.Glob(filepath.Join(d.Root, "/var/lib/snapd/snaps/*.snap")); len(snaps) > 0 {
		notes = append(notes, "snaps are neither counted nor updated; see snap refresh --list")
	}
	return slices.Compact(notes)
}
