package starter

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"gopkg.in/yaml.v3"

	"gyrum.ai/internal/util/canonical"
	"gyrum.ai/internal/util/linediff"
)

// earlierFile returns the content that a file of a role had in an earlier release, by the digest that a catalog has recorded. Without
// a digest, the file did not exist and is empty.
func (r Role) earlierFile(digest string) (content []byte, known bool) {
	if digest == "" {
		return nil, true
	}
	for _, f := range r.earlier {
		if canonical.Digest(f.Data) == digest {
			return f.Data, true
		}
	}
	return nil, false
}

// earlierFiles returns the files of a role among those of all earlier releases, whose paths begin with the release.
func earlierFiles(all []File, role string) []File {
	return slices.DeleteFunc(slices.Clone(all), func(f File) bool {
		_, name, _ := strings.Cut(f.Path, "/")
		return roleOf(name) != role
	})
}

// readCopy returns a file of a catalog with Unix line ends, since git may check files out with CRLF.
func readCopy(root *os.Root, name string) (content []byte, exists bool, err error) {
	content, err = read(root, name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, false, nil
	}
	return bytes.ReplaceAll(content, []byte("\r\n"), []byte("\n")), err == nil, err
}

// writeCopy replaces a file of a role. A manifest keeps its line ends. Other files get the library's, since they reach hosts as they are.
func writeCopy(root *os.Root, f File) error {
	old, err := read(root, f.Path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	isManifest := path.Dir(f.Path) == "host-roles"
	if isManifest && bytes.Contains(old, []byte("\r\n")) {
		f.Data = bytes.ReplaceAll(f.Data, []byte("\n"), []byte("\r\n"))
	}
	return write(root, f)
}

// merged is the result of merging the library's changes into a copy.
type merged struct {
	write  []File
	remove []string
	// changes lead from the catalog's files to the result.
	changes []Change
	// conflicts describe why the result cannot be used.
	conflicts []string
}

// mergeCopy merges the library's changes of each file with the catalog's. It writes nothing.
func mergeCopy(root *os.Root, role Role, recorded map[string]string, changes []Change) (merged, error) {
	var m merged
	for _, change := range changes {
		name := change.Path
		ours, exists, err := readCopy(root, name)
		if err != nil {
			return m, err
		}
		theirs, wanted := role.file(name)
		base, known := role.earlierFile(recorded[name])
		isUnedited := exists && canonical.Digest(ours) == recorded[name]
		isNew := !exists && recorded[name] == ""

		var conflicts []string
		switch {
		case isUnedited, isNew:
		case !exists:
			conflicts = []string{"you have deleted the file, and the library has changed it"}
		case !wanted:
			conflicts = []string{"you have edited the file, and the library has deleted it"}
		case recorded[name] == "":
			conflicts = []string{"you and the library have both added the file"}
		case !known:
			conflicts = []string{"this gyrum does not have the version that was copied"}
		default:
			theirs.Data, conflicts = mergeLines(base, ours, theirs.Data)
		}
		if name == role.manifest() && len(conflicts) == 0 {
			if err := yaml.Unmarshal(theirs.Data, new(any)); err != nil {
				conflicts = []string{"the merged manifest would not be valid: " + strings.Join(strings.Fields(err.Error()), " ")}
			}
		}
		for _, conflict := range conflicts {
			m.conflicts = append(m.conflicts, name+": "+conflict)
		}

		if wanted {
			m.write = append(m.write, theirs)
		} else {
			m.remove = append(m.remove, name)
		}
		m.changes = append(m.changes, changeBetween(name, ours, theirs.Data))
	}
	return m, nil
}

func (m merged) apply(root *os.Root) error {
	for _, f := range m.write {
		if err := writeCopy(root, f); err != nil {
			return err
		}
	}
	for _, name := range m.remove {
		if err := root.Remove(name); err != nil {
			return err
		}
	}
	return nil
}

// mergeLines merges two texts that were both made from base. Between the lines that both have kept, it takes the side that has changed
// something. If both have, and differently, that is a conflict.
func mergeLines(baseText, ourText, theirText []byte) (result []byte, conflicts []string) {
	base, ours, theirs := linesOf(baseText), linesOf(ourText), linesOf(theirText)
	// A last entry maps the end of base to the end of each version.
	inOurs := append(linediff.Kept(base, ours), len(ours))
	inTheirs := append(linediff.Kept(base, theirs), len(theirs))

	var lines []string
	var baseFrom, ourFrom, theirFrom int
	for at := 0; at <= len(base); at++ {
		ourEnd, theirEnd := inOurs[at], inTheirs[at]
		if ourEnd < 0 || theirEnd < 0 {
			continue
		}
		basePart, ourPart, theirPart := base[baseFrom:at], ours[ourFrom:ourEnd], theirs[theirFrom:theirEnd]
		switch {
		case slices.Equal(ourPart, basePart), slices.Equal(ourPart, theirPart):
			lines = append(lines, theirPart...)
		case slices.Equal(theirPart, basePart):
			lines = append(lines, ourPart...)
		default:
			conflicts = append(conflicts, fmt.Sprintf("you and the library have both changed the text at line %d", ourFrom+1))
		}
		if at < len(base) {
			lines = append(lines, base[at])
		}
		baseFrom, ourFrom, theirFrom = at+1, ourEnd+1, theirEnd+1
	}
	return []byte(strings.Join(lines, "")), conflicts
}

// linesOf returns the lines of a text, each with a line break.
func linesOf(text []byte) []string {
	var lines []string
	for line := range strings.Lines(string(text)) {
		lines = append(lines, strings.TrimSuffix(line, "\n")+"\n")
	}
	return lines
}

// untouched returns a file that the library has changed and that shows no trace of a merge, or "". Such a file is as it was copied, or
// has none of the lines that the library has added.
func (c Copy) untouched(root *os.Root, role Role, recorded map[string]string) string {
	for _, change := range c.Changes {
		theirs, wanted := role.file(change.Path)
		if !wanted {
			continue // the user's version may still need the file
		}
		if !slices.Contains(c.Edited, change.Path) {
			return change.Path
		}
		base, known := role.earlierFile(recorded[change.Path])
		ours, exists, _ := readCopy(root, change.Path) // compareCopy has reported errors
		if !known || !exists {
			continue
		}
		before, now := linesOf(base), linesOf(ours)
		added := slices.DeleteFunc(linesOf(theirs.Data), func(line string) bool { return slices.Contains(before, line) })
		isTaken := func(line string) bool { return slices.Contains(now, line) }
		if len(added) > 0 && !slices.ContainsFunc(added, isTaken) {
			return change.Path
		}
	}
	return ""
}
