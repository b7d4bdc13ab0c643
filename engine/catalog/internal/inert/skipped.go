package inert

import (
	"fmt"
	"path"
	"regexp"
	"strings"

	"gyrum.ai/engine/catalog/internal/manifest"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/util/lazy"
)

// reader is a program that reads the files in a folder and silently skips those with other names.
type reader struct {
	program string
	reads   func() *regexp.Regexp
	names   string // for the hint
	runs    bool   // it runs the files, so they must be executable
}

var (
	sudo     = reader{"sudo", lazy.Regexp(`^[^.]*[^.~]$`), "without a dot, and without a ~ at its end", false}
	plain    = lazy.Regexp(`^[A-Za-z0-9_-]+$`)
	cron     = reader{"cron", plain, "of letters, digits, hyphens and underscores, without a dot", false}
	runParts = reader{"run-parts", plain, cron.names, true}
	conf     = reader{"the program that reads this directory", lazy.Regexp(`\.conf$`), "that ends in .conf", false}
	shell    = reader{"the login shell", lazy.Regexp(`\.c?sh$`), "that ends in .sh", false}

	readers = map[string]reader{
		"/etc/sudoers.d": sudo, "/etc/cron.d": cron, "/etc/cron.hourly": runParts, "/etc/cron.daily": runParts, "/etc/cron.weekly": runParts,
		"/etc/cron.monthly": runParts, "/etc/sysctl.d": conf, "/etc/modules-load.d": conf, "/etc/tmpfiles.d": conf, "/etc/profile.d": shell,
		"/etc/sysusers.d": conf, "/etc/modprobe.d": conf,
	}
)

// forPeople matches names of files that are there for people or to keep the folder, as Debian's own .placeholder in /etc/cron.d.
var forPeople = lazy.Regexp(`^(\.|README)`)

// skipped reports a file that the program which should read it skips. Who only sets the mode of an existing file may want that.
func (f *finder) skipped(d *manifest.Declared) {
	dir := path.Dir(d.Path)
	r, known := readers[dir]
	if path.Dir(dir) == "/etc/systemd" && strings.HasSuffix(dir, ".conf.d") {
		r, known = conf, true
	}

	// A resource without a content may only protect a file that is there.
	isMeantToBeRead := !declares.IsSetAside(d.Path) && (d.Content != nil || d.LinkTarget() != "" || d.Traits().Shared)
	warn := func(message, hint string) { f.warn(d, RuleSkipped, message, hint).IsFact = isMeantToBeRead }
	switch {
	case !known || d.Schema.OwnsA(drift.Directory) || forPeople().MatchString(path.Base(d.Path)):
	case !r.reads().MatchString(path.Base(d.Path)):
		warn(r.program+" skips a file with this name", "choose a name "+r.names)
	case r.runs && cannotRun(d):
		warn(r.program+" skips a file that is not executable", `write mode: "0755"`)
	case r.program == cron.program && isCut(d.Content):
		warn("cron skips a file without a line break at its end", "end the content with a line break")
	}
}

// cannotRun reports whether a resource declares a content, and a mode without an execute bit.
func cannotRun(d *manifest.Declared) bool {
	mode := d.Text("mode")
	return d.Content != nil && d.Traits().Reads("mode") && mode != "" && mode != "keep" && !strings.ContainsAny(mode, "1357")
}

// isCut reports whether the last line of a content has no line break.
func isCut(c *drift.Content) bool {
	if c == nil {
		return false
	}
	text, err := c.Open()
	return err == nil && len(text) > 0 && text[len(text)-1] != '\n'
}

// program reports a file in a folder for programs that nobody can run. Without a mode in the manifest, it has 0644.
func (f *finder) program(d *manifest.Declared) {
	if ForPrograms(d.Path) && cannotRun(d) {
		f.warn(d, RuleMode, fmt.Sprintf("nobody can run this program, since its mode is %s", d.Text("mode")), `write mode: "0755"`)
	}
}

// ForPrograms reports whether a path is in a folder for programs.
func ForPrograms(p string) bool {
	folder := path.Base(path.Dir(path.Clean(p)))
	return folder == "bin" || folder == "sbin"
}
