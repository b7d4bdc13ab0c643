package ansiblerun

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/app/discover"
	"gyrum.ai/internal/format/crontab"
	"gyrum.ai/internal/format/mounttab"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/subpath"
)

// entryModules manage some entries of a file and keep those of others. A role must not own such a file.
const entryModules = "lineinfile blockinfile replace ini_file xml htpasswd pam_limits pamd authorized_key known_hosts cron cronvar sysctl mount"

const fstab = mounttab.Fstab

// declareEntries declares the entries of a file with the type that is made for them. It returns nil unless that covers all its writers.
func (d *deriver) declareEntries(path, content string, writers []*step) (items []*item) {
	var found [][]discover.Resource
	for _, s := range writers {
		var resources []discover.Resource
		switch {
		case s.NoLog:
		case s.is("authorized_key") && s.arg("path") == "" && !s.yes("exclusive"):
			resources = s.sshKeys(content)
		case s.is("cron cronvar") && subpath.Within(path, crontab.UserDir):
			resources = d.crontabEntry(s, path, content)
		case s.is("ini_file"):
			resources = d.setting(s, path)
		case s.is("mount") && path == fstab:
			if resources = s.mount(); resources == nil {
				resources = s.fstabLine(content)
			}
		}
		if resources == nil {
			return nil
		}
		found = append(found, resources)
	}
	for i, s := range writers {
		if items == nil {
			items = []*item{} // a task may need no resource
		}
		for _, r := range found[i] {
			it := d.declare(s, r)
			it.Resource, items = r, append(items, it) // the last task decides
		}
		if !s.is("authorized_key") {
			d.respelled[path] = true
		}
	}
	return items
}

var keyMaterial = lazy.Regexp(`\bAAAA[A-Za-z0-9+/]{20,}=*`)

// keyLines returns the line of each key that a task names: the one in the file, which has the task's options, or else the task's own.
func (s *step) keyLines(content string) (lines []string) {
	for line := range strings.Lines(s.arg("key")) {
		if material := keyMaterial().FindString(line); material != "" && !strings.HasPrefix(line, "#") {
			lines = append(lines, cmp.Or(findLine(content, material), strings.TrimSpace(line)))
		}
	}
	return lines
}

func findLine(content, part string) string {
	for line := range strings.Lines(content) {
		if strings.Contains(line, part) && !strings.HasPrefix(line, "#") {
			return strings.TrimSpace(line)
		}
	}
	return ""
}

func (s *step) sshKeys(content string) (found []discover.Resource) {
	for _, line := range s.keyLines(content) {
		material := keyMaterial().FindString(line)
		_, comment, _ := strings.Cut(line, material)
		tail := strings.Join(alphanumeric().FindAllString(material, -1), "")
		r := discover.NewResource("ssh_key", "user", s.arg("user"))
		r.Set("name", slug(comment, "key")+"-"+tail[max(0, len(tail)-6):])
		if r.Set("key", line); !strings.Contains(content, material) {
			r.Set("state", "absent")
		}
		found = append(found, r)
	}
	return found
}

// setting converts an ini_file task for a key with one value in a section.
func (d *deriver) setting(s *step, path string) []discover.Resource {
	value := s.arg("value")
	if on, isBool := s.Args["value"].(bool); isBool {
		value = map[bool]string{true: "True", false: "False"}[on]
	}
	if s.arg("section") == "" || s.arg("option") == "" || s.arg("values") != "" || s.no("exclusive") || s.yes("allow_no_value") ||
		len(d.Vault.Split(value)) > 1 || d.Vault.FoundIn(value) || discover.HasSecret([]byte(s.arg("option")+" = "+value)) ||
		s.Original == nil && s.User != "" && s.User != "root" {
		return nil
	}
	r := discover.NewResource("setting", "path", path)
	r.Set("format", "ini")
	r.Set("section", s.arg("section"))
	if r.Set("key", s.arg("option")); s.arg("state") == "absent" {
		r.Set("state", "absent")
	} else if r.Set("value", typed(value)); !s.no("create") {
		r.Set("create", d.State.Files[path].Mode)
	}
	return []discover.Resource{r}
}

func (s *step) mount() []discover.Resource {
	r := discover.NewResource("mount", "path", s.arg("path", "name"))
	switch state := s.arg("state"); {
	case state == "absent" && s.arg("fstype") != "swap":
		r.Set("state", "absent")
		return []discover.Resource{r}
	case state != "mounted" || s.arg("fstype") == "swap": // the state present leaves open whether it is mounted, as a line does
		return nil
	}
	r.Set("device", s.arg("src"))
	r.Set("fstype", s.arg("fstype"))
	options := cmp.Or(s.arg("opts"), "defaults")
	if s.no("boot") && !slices.Contains(strings.Split(options, ","), "noauto") {
		options += ",noauto"
	}
	if options != "defaults" {
		r.Set("options", options)
	}
	if pass := number(s.arg("passno")); pass > 0 {
		r.Set("pass", pass)
	}
	r.Set("parents", true)
	return []discover.Resource{r}
}

// fstabLine returns the entry of a task that a mount cannot express, such as swap.
func (s *step) fstabLine(content string) []discover.Resource {
	edits := s.ownLines(content)
	if edits == nil || edits[0].line == "" && !edits[0].remove {
		return nil
	}
	return []discover.Resource{edits[0].resource(fstab, slug(s.arg("path", "name")+" "+s.arg("src"), "entry"))}
}

// knownHost matches the marker and the key type in a line of known_hosts.
var knownHost = lazy.Regexp(`^(@\S+\s+)?\S+\s+(\S+)\s+AAAA`)

// ownLines returns the lines that a task other than lineinfile manages in a file, or nil if they are unknown.
func (s *step) ownLines(content string) (edits []edit) {
	var lines []string
	matching := func(expression string) []edit {
		e := edit{step: s, match: regexp.MustCompile(expression), remove: s.arg("state") == "absent"}
		for line := range strings.SplitSeq(content, "\n") {
			if e.match.MatchString(line) {
				e.line = line
			}
		}
		return []edit{e}
	}
	switch name := regexp.QuoteMeta(s.arg("name", "key")); {
	case s.is("sysctl"):
		return matching(`^\s*` + name + `\s*=`)
	case s.setsCronVariable():
		return matching(`^` + name + `\s*=`)
	case s.is("pam_limits"):
		return matching(fmt.Sprintf(`^\s*%s\s+%s\s+%s\s`, regexp.QuoteMeta(s.arg("domain")), regexp.QuoteMeta(s.arg("limit_type")), regexp.QuoteMeta(s.arg("limit_item"))))
	case s.is("mount") && s.arg("fstype") == "swap":
		return matching(`^\s*` + regexp.QuoteMeta(s.arg("src")) + `\s`)
	case s.is("mount") && !oneOf(s.arg("state"), "unmounted remounted ephemeral"):
		return matching(`^\s*[^#\s]\S*\s+` + regexp.QuoteMeta(strings.ReplaceAll(s.arg("path", "name"), " ", `\040`)) + `\s`)
	case s.is("known_hosts"): // it replaces the host's key of the same type, and other hosts may have the same key
		for _, line := range s.keyLines("") {
			if m := knownHost().FindStringSubmatch(line); m != nil {
				edits = append(edits, matching(`^`+regexp.QuoteMeta(m[1])+`([^#\s]*,)?`+regexp.QuoteMeta(s.arg("name", "host"))+`(,\S*)?\s+`+regexp.QuoteMeta(m[2])+`\s`)...)
			}
		}
		return edits
	case s.is("authorized_key") && !s.yes("exclusive"):
		for _, line := range s.keyLines(content) {
			edits = append(edits, matching(regexp.QuoteMeta(keyMaterial().FindString(line)))...)
		}
		return edits
	case s.is("cron"):
		lines = s.cronLines(content)
	case s.is("blockinfile"):
		return s.blockEdits(s.blockLines(content))
	}
	for _, line := range lines {
		edits = append(edits, edit{step: s, line: line})
	}
	return edits
}

// blockEdits adds the markers first, so that the other lines go between them, also on a host that has the block already.
func (s *step) blockEdits(lines []string) []edit {
	if len(lines) < 2 {
		return nil
	}
	exactly := func(line string) *regexp.Regexp { return regexp.MustCompile("^" + regexp.QuoteMeta(line) + "$") }
	begin, end := lines[0], lines[len(lines)-1]
	edits := []edit{{step: s, line: begin}, {step: s, line: end, anchor: exactly(begin)}}
	for _, line := range lines[1 : len(lines)-1] {
		edits = append(edits, edit{step: s, line: line, anchor: exactly(end), before: true})
	}
	return edits
}

// blockLines returns a block with its markers, unless its indentation shows that the lines depend on each other.
func (s *step) blockLines(content string) []string {
	marker, lines := cmp.Or(s.arg("marker"), "# {mark} ANSIBLE MANAGED BLOCK"), strings.Split(content, "\n")
	from := slices.Index(lines, strings.ReplaceAll(marker, "{mark}", cmp.Or(s.arg("marker_begin"), "BEGIN")))
	to := slices.Index(lines, strings.ReplaceAll(marker, "{mark}", cmp.Or(s.arg("marker_end"), "END")))
	if from < 0 || to < from || slices.ContainsFunc(lines[from:to], func(line string) bool { return strings.TrimLeft(line, " \t[") != line }) {
		return nil
	}
	return lines[from : to+1]
}

// typed returns a text as a value of a role has it, so that hosts with other numbers can share the
// field.
func typed(text string) any {
	if n := number(text); strconv.Itoa(n) == text && len(text) < 16 {
		return n
	}
	return text
}
