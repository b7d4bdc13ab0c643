package ansible

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"gyrum.ai/app/discover"
)

func line(a *arguments) ([]discover.Resource, error) {
	a.only(false, "backrefs", "firstmatch")
	text, match := strings.TrimSuffix(a.text("line", "value"), "\n"), a.text("regexp", "regex")
	re, err := pythonRegexp(match)
	switch {
	case err != nil:
		return nil, err
	case match == "" && a.get("regexp", "regex") != nil:
		return nil, errors.New("its regexp is empty")
	case strings.Contains(text, "\n"):
		return nil, errors.New("it has several lines; declare them as a block")
	case match != "" && slices.ContainsFunc([]string{"x", "x=1", "1", "#"}, func(line string) bool { return re.MatchString(line+"\n") && !re.MatchString(line) }):
		return nil, errors.New("its regexp also matches the line feed, which only Ansible sees")
	case a.absent() && match != "":
		text = "" // Ansible ignores it
	case text == "":
		return nil, errors.New("its line is empty")
	}
	r := discover.NewResource("line", "path", a.path("path", "dest", "name"))
	r.Set("key", slug(cmp.Or(text, match)))
	setText(&r, "line", text)
	setText(&r, "match", match)
	if match != "" && !a.absent() && !matchesOnce(re, text, r.Name()) {
		a.partly("the choice among several matches: Ansible replaces the last one, gyrum blocks; check that at most one line matches")
	}
	return finishLine(a, r, text)
}

// matchesOnce reports whether this machine has a file in which at most one line matches or is the new one.
func matchesOnce(re *regexp.Regexp, text, file string) bool {
	raw, err := contentOf(file)
	matches := slices.DeleteFunc(strings.Split(string(raw), "\n"), func(line string) bool { return !re.MatchString(line) && line != text })
	return err == nil && len(matches) <= 1
}

func block(a *arguments) ([]discover.Resource, error) {
	text, marker := a.text("block", "content"), cmp.Or(a.text("marker"), "# block")
	if a.absent() || text == "" {
		return nil, errors.New("it removes a block with Ansible's markers")
	}
	if marker[0] != '#' {
		return nil, errors.New("its marker is not a # comment")
	}
	a.partly("the markers: gyrum writes its own, so remove the block that Ansible wrote")
	r := discover.NewResource("line", "path", a.path("path", "dest", "name"))
	r.Set("key", fmt.Sprintf("block-%.3x", sha256.Sum256([]byte(marker)))) // the marker identifies a block
	r.Set("block", strings.TrimSuffix(text, "\n")+"\n")
	return finishLine(a, r, text)
}

// finishLine adds what lines and blocks have in common.
func finishLine(a *arguments, r discover.Resource, text string) ([]discover.Resource, error) {
	a.ignore("backup", "unsafe_writes")
	if discover.HasSecret([]byte(text)) {
		return nil, errSecret
	}
	for _, field := range []string{"after", "before"} {
		anchor := a.text("insert" + field)
		if anchor == "" || anchor == "EOF" || a.absent() {
			continue
		}
		if _, err := pythonRegexp(anchor); err != nil || anchor == "BOF" {
			return nil, cmp.Or(err, errors.New("it adds the line at the beginning of the file"))
		}
		r.Set(field, anchor)
		a.partly("the fallback of insert" + field + ": Ansible takes the last match or appends; gyrum blocks unless exactly one line matches")
	}
	if a.flag(false, "create") && !a.absent() {
		r.Set("create", cmp.Or(a.mode("mode"), "0644"))
		a.converter.parents[r.Name()] = discover.Resource{}
	}
	a.validate(&r)
	if a.absent() {
		r.Set("state", "absent")
		if a.get(accessFields...) != nil {
			a.partly("the mode and ownership, which Ansible sets if the file exists")
		}
		return []discover.Resource{r}, nil
	}
	access := discover.NewResource("file", "path", r.Name())
	if a.access(&access); len(access.Fields()) == 1 {
		return []discover.Resource{r}, nil
	}
	return []discover.Resource{r, access}, nil
}

// overlap reports whether one of two line resources manages the line of the other.
func overlap(a, b discover.Resource) bool {
	covers := func(a, b discover.Resource) bool {
		matches, _ := regexp.MatchString(a.Text("match"), b.Text("line")) // it was compiled before
		return b.Text("line") != "" && (a.Text("line") == b.Text("line") || a.Text("match") != "" && matches)
	}
	return covers(a, b) || covers(b, a)
}

// sameLine reports whether two line resources of one file select the same line or block.
func sameLine(a, b discover.Resource) bool {
	if a.Value("block") != nil || b.Value("block") != nil {
		return a.ID() == b.ID()
	}
	return a.Text("match") == b.Text("match") && overlap(a, b) || reflect.DeepEqual(a, b)
}
