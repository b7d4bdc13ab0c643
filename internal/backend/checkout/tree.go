package checkout

import (
	"bytes"
	"crypto/sha1"
	"encoding/hex"
	"fmt"
	"path"
	"strconv"
	"strings"

	"gyrum.ai/internal/system/fsys"
)

// The modes of a tree's entries.
const (
	modeFile       = 0o100644
	modeExecutable = 0o100755
	modeSymlink    = 0o120000
	modeDirectory  = 0o040000
	modeSubmodule  = 0o160000
)

const (
	maxPath   = 1024
	maxIgnore = 1 << 20 // all .gitignore and .gitattributes files of a commit together
)

// entry is a path in a commit. It is zero for a path that the commit lacks.
type entry struct {
	mode uint32
	id   string
}

func (e entry) isDirectory() bool { return e.mode == modeDirectory || e.mode == modeSubmodule }
func (e entry) isBlob() bool      { return e.mode != 0 && !e.isDirectory() }

// tree is the content of a commit.
type tree struct {
	entries map[string]entry
	// rules has the .gitignore files by their directories, attributes the .gitattributes files, and ruleBytes their size.
	rules      map[string][]rule
	attributes map[string][]attributeRule
	ruleBytes  int64
	// damaged is set for the empty tree that stands in for an unreadable HEAD.
	damaged bool
}

func newTree() *tree {
	return &tree{entries: map[string]entry{}, rules: map[string][]rule{}, attributes: map[string][]attributeRule{}}
}

func (r *repository) tree(commit string) (*tree, error) {
	o, err := r.object(commit, maxMetadata)
	if err != nil {
		return nil, err
	}
	roots := o.headers("tree")
	if o.kind != "commit" || len(roots) != 1 {
		return nil, fmt.Errorf("%s is a %.10s; declare the id that git rev-parse '%.12s^{commit}' prints", commit, o.kind, commit)
	}
	t := newTree()
	if err := r.addTree(t, ".", roots[0]); err != nil {
		return nil, err
	}
	return t, nil
}

func (r *repository) addTree(t *tree, dir, id string) error {
	o, err := r.object(id, maxMetadata)
	if err != nil {
		return err
	}
	entries, err := parseTree(o.data)
	if err != nil {
		return err
	}
	for name, e := range entries {
		t.entries[path.Join(dir, name)] = e
		if len(t.entries) > maxEntries || len(dir)+len(name) > maxPath || strings.Count(dir, "/") >= maxDepth {
			return fmt.Errorf("the commit has more than %d paths, or one that is too long", maxEntries)
		}
	}
	for name, e := range entries {
		if e.mode == modeDirectory {
			err = r.addTree(t, path.Join(dir, name), e.id)
		} else if (name == ".gitignore" || name == ".gitattributes") && e.isBlob() && e.mode != modeSymlink {
			o, err = r.object(e.id, maxMetadata)
			if t.ruleBytes += int64(len(o.data)); t.ruleBytes > maxIgnore {
				return fmt.Errorf("%s: %w", name, errCorrupt)
			}
			if name == ".gitignore" {
				t.rules[dir] = parseIgnore(string(o.data))
			} else {
				t.attributes[dir] = parseAttributes(string(o.data))
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func parseTree(data []byte) (map[string]entry, error) {
	entries := map[string]entry{}
	for len(data) > 0 {
		head, rest, _ := bytes.Cut(data, []byte{0})
		digits, name, _ := strings.Cut(string(head), " ")
		mode, err := strconv.ParseUint(digits, 8, 32)
		if err != nil || len(rest) < sha1.Size {
			return nil, errCorrupt
		}
		if !fsys.ValidName(name) || strings.EqualFold(name, ".git") || entries[name].mode != 0 {
			return nil, fmt.Errorf("the commit has the forbidden or duplicate name %.80q", name)
		}
		e := entry{uint32(mode), hex.EncodeToString(rest[:sha1.Size])}
		if e.mode != modeSymlink && !e.isDirectory() {
			e.mode = fileMode(e.mode)
		}
		entries[name], data = e, rest[sha1.Size:]
	}
	return entries, nil
}

func fileMode(permissions uint32) uint32 {
	if permissions&0o100 != 0 {
		return modeExecutable
	}
	return modeFile
}
