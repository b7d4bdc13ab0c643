package git

import (
	"bytes"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strconv"
	"strings"
)

// Entry is a file, symlink or submodule of a commit.
type Entry struct {
	Name, ID        string
	Link, Submodule bool
}

// Tree lists what a commit has at and below the names, or everything if there are none.
func (c Checkout) Tree(commit string, names ...string) ([]Entry, error) {
	listed, err := c.Run(nil, append([]string{"ls-tree", "-r", "-z", commit, "--"}, names...)...)
	var entries []Entry
	for line := range strings.SplitSeq(string(listed), "\x00") {
		object, name, _ := strings.Cut(line, "\t")
		if fields := strings.Fields(object); len(fields) == 3 && filepath.IsLocal(name) && path.Clean(name) != "." {
			entries = append(entries, Entry{Name: name, ID: fields[2], Link: fields[0] == "120000", Submodule: fields[1] == "commit"})
		}
	}
	return entries, err
}

// Contents returns what git has stored for some files, without filters or converted line endings.
func (c Checkout) Contents(files []Entry) ([][]byte, error) {
	var ids strings.Builder
	for _, e := range files {
		ids.WriteString(e.ID + "\n")
	}
	out, err := c.Run(strings.NewReader(ids.String()), "cat-file", "--batch=%(objectsize)")
	if err != nil {
		return nil, err
	}

	contents := make([][]byte, len(files))
	for i, e := range files {
		header, rest, _ := bytes.Cut(out, []byte("\n"))
		size, err := strconv.Atoi(string(header))
		if err != nil || size >= len(rest) {
			return nil, fmt.Errorf("git cat-file: cannot read %s: %s", e.Name, header)
		}
		contents[i], out = rest[:size], rest[size+1:]
	}
	return contents, nil
}

// Submodule returns the checkout of a submodule, and reports whether it is initialized.
func (c Checkout) Submodule(name string) (Checkout, bool) {
	c.Dir = filepath.Join(c.Dir, name)
	_, err := os.Stat(filepath.Join(c.Dir, ".git"))
	return c, err == nil
}

// Extract writes files and directories of a commit into an empty directory, as a checkout would: with converted line endings, filters and
// initialized submodules, and regardless of the export attributes. It leaves out names that the commit does not have.
func (c Checkout) Extract(commit, into string, names ...string) error {
	entries, err := c.Tree(commit, names...)
	if err != nil {
		return err
	}
	return c.ExtractEntries(commit, into, entries)
}

// ExtractEntries is like Extract for some of the entries that Tree has returned.
func (c Checkout) ExtractEntries(commit, into string, entries []Entry) error {
	root, err := os.OpenRoot(into)
	if err != nil {
		return err
	}
	defer root.Close()
	return c.extract(commit, root, "", entries)
}

// extract writes into the directory below of root.
func (c Checkout) extract(commit string, root *os.Root, below string, entries []Entry) error {
	if len(entries) == 0 {
		return nil
	}
	scratch, err := os.MkdirTemp(root.Name(), ".checkout-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(scratch)
	dir, err := c.checkOut(commit, scratch, entries)
	if err != nil {
		return err
	}

	moved := map[string]bool{}
	for _, e := range entries {
		if top, _, _ := strings.Cut(e.Name, "/"); !moved[top] {
			moved[top] = true
			if err := root.Rename(path.Join(filepath.Base(scratch), dir, top), path.Join(below, top)); err != nil {
				return err
			}
		}
		if e.Submodule {
			if err := c.extractSubmodule(e, root, below); err != nil {
				return err
			}
		}
	}
	return nil
}

// extractSubmodule fills the empty directory of a submodule, if that is initialized.
func (c Checkout) extractSubmodule(e Entry, root *os.Root, below string) error {
	sub, initialized := c.Submodule(e.Name)
	if !initialized {
		return nil
	}

	entries, err := sub.Tree(e.ID)
	if err != nil {
		return err
	}
	return sub.extract(e.ID, root, path.Join(below, e.Name), entries)
}

// checkOut writes entries to a work tree in scratch, with an index of its own. It returns the directory in scratch that corresponds to c.Dir.
func (c Checkout) checkOut(commit, scratch string, entries []Entry) (string, error) {
	scratch, err := filepath.Abs(scratch)
	if err != nil {
		return "", err
	}
	found, err := c.Line("rev-parse", "--absolute-git-dir", "--show-prefix")
	if err != nil {
		return "", err
	}
	repository, prefix, _ := strings.Cut(found, "\n")
	c.Dir = filepath.Join(scratch, "tree")
	if err := os.Mkdir(c.Dir, 0o700); err != nil {
		return "", err
	}
	env := []string{"GIT_DIR=" + repository, "GIT_WORK_TREE=" + c.Dir, "GIT_INDEX_FILE=" + filepath.Join(scratch, "index"),
		"GIT_CONFIG_PARAMETERS='core.splitIndex=false' 'core.sparseCheckout=false' 'submodule.recurse=false'"}
	if _, err := c.run(env, nil, "read-tree", commit); err != nil {
		return "", err
	}
	var names strings.Builder
	for _, e := range entries {
		names.WriteString(prefix + e.Name + "\x00")
	}
	_, err = c.run(env, strings.NewReader(names.String()), "checkout-index", "-z", "--stdin")
	return path.Join("tree", prefix), err
}
