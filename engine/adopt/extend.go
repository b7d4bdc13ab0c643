package adopt

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"gopkg.in/yaml.v3"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/lint"
	"gyrum.ai/internal/lazy"
)

// Extend adds the resources of a role to its manifest in the catalog, each before those that depend on it. Everything that the manifest has stays as
// it is, except its version and the lists of files that its services read. A role without a manifest gets one.
func Extend(root *os.Root, r *Role) error {
	name := catalog.Locate(root.FS(), path.Join("host-roles", r.Name+".yaml"))
	raw, err := root.ReadFile(name)
	if errors.Is(err, fs.ErrNotExist) && len(r.revealed) > 0 {
		return fmt.Errorf("adopt cannot edit the role that declares %s; if other hosts use it, name it with --role", r.revealed[0].path)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return Write(root, r)
	}
	if err != nil {
		return err
	}
	r.escapePlaceholders()
	changed, err := extended(catalog.Tidy(name, raw), r)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	for _, in := range r.inputs {
		changed = withInput(changed, in)
	}
	for _, v := range r.revealed {
		if changed, err = v.withSource(changed); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	for file := range r.Files {
		if _, err := root.Lstat(path.Join("host-roles", r.Name, "files", file)); err == nil {
			return fmt.Errorf("%s has a file %s already; choose another role with --role", r.Name, file)
		}
	}
	if err := r.writeFiles(root); err != nil {
		return err
	}
	return lint.Replace(root, filepath.FromSlash(name), changed, 0o644)
}

// versionLine matches the version of a manifest.
var versionLine = lazy.Regexp(`(?m)^version:[ \t]*([0-9]+)`)

// extended returns a manifest with more resources and the next version.
func extended(raw []byte, r *Role) ([]byte, error) {
	var document yaml.Node
	if err := yaml.Unmarshal(raw, &document); err != nil || len(document.Content) != 1 {
		return nil, errors.New("it is not a valid manifest")
	}
	fields, at, end := document.Content[0].Content, -1, strings.Count(string(raw), "\n")+1
	for i := 0; i+1 < len(fields); i += 2 {
		if fields[i].Value == "resources" {
			at = i + 1
		} else if at > 0 && i > at {
			end = min(end, fields[i].Line-1)
		}
	}
	if at < 0 || fields[at].Kind != yaml.SequenceNode || fields[at].Style&yaml.FlowStyle != 0 && len(fields[at].Content) > 0 {
		return nil, errors.New("its resources are not written as a list with one item per line")
	}
	lines := strings.SplitAfter(strings.TrimSuffix(string(raw), "\n")+"\n", "\n")
	lines = lines[:len(lines)-1]
	end = min(end, len(lines))
	if marker := slices.IndexFunc(lines[:end], func(line string) bool { return strings.HasPrefix(line, "...") }); marker >= 0 {
		end = marker
	}
	items, indent := fields[at].Content, "  "
	if len(items) == 0 {
		lines[fields[at].Line-1] = "resources:\n"
	} else if first := lines[fields[at].Line-1]; strings.HasPrefix(strings.TrimLeft(first, " "), "-") { // indent like the other items
		indent = strings.Repeat(" ", fields[at].Column-1)
	}
	added, next := make([]string, len(lines)+1), 0
	for _, x := range r.Resources {
		line := end
		if next = max(next, position(items, x)); next < len(items) {
			line = firstLine(lines, items[next], len(indent))
		}
		added[line] += itemIndent().ReplaceAllString(x.yaml(), indent)
	}
	text := ""
	for i, line := range append(lines, "") {
		text += added[i] + line
	}
	return []byte(versionLine().ReplaceAllStringFunc(text, func(line string) string {
		old := versionLine().FindStringSubmatch(line)[1]
		n, _ := strconv.Atoi(old)
		return strings.TrimSuffix(line, old) + strconv.Itoa(n+1)
	})), nil
}

var itemIndent = lazy.Regexp(`(?m)^  `)

// position returns the index of the item before which a resource belongs: the first of a later kind after all that it may need.
func position(items []*yaml.Node, x Resource) int {
	at := len(items)
	for i, item := range slices.Backward(items) {
		var fields struct{ Type, Path, Policy string }
		_ = item.Decode(&fields) // an item without a type is a group, which may have anything
		isFile := func(rank int) bool {
			return rank >= slices.Index(kinds, "file") && rank < slices.Index(kinds, "command")
		}
		switch other := rank(fields.Type, fields.Path, fields.Policy != ""); {
		case fields.Type == "" || fields.Type == "command":
			return at
		case other > x.rank():
			at = i
		case !isFile(other) || !isFile(x.rank()):
			return at
		}
	}
	return at
}

// firstLine returns the index of the line with which an item begins, including the comments above it.
func firstLine(lines []string, item *yaml.Node, indent int) int {
	at := item.Line - 1
	for at > 0 && !strings.HasPrefix(strings.TrimLeft(lines[at], " "), "-") {
		at--
	}
	for at > 0 && strings.HasPrefix(lines[at-1], strings.Repeat(" ", indent)+"#") { // a line of a text is indented further
		at--
	}
	return at
}
