package git

import (
	"os"
	"path/filepath"
	"strings"
)

// ExtractStaged writes the directory as an index has it into another one, and reports whether it
// did. It writes nothing if the directory equals the index, has no file in it, or belongs to
// another repository. A relative index is below the top of the work tree, where hooks start.
func (c Checkout) ExtractStaged(index, into string) (bool, error) {
	found, err := c.Line("rev-parse", "--absolute-git-dir", "--show-toplevel")
	if err != nil {
		return false, nil // the directory is in no repository
	}
	repository, top, _ := strings.Cut(found, "\n")
	if !filepath.IsAbs(index) {
		index = filepath.Join(top, index)
	}
	if !isSameFile(repository, filepath.Dir(index)) {
		return false, nil
	}

	env := []string{"GIT_INDEX_FILE=" + index}
	differing, err := c.run(env, nil, "ls-files", "--others", "--directory", "--modified")
	if err != nil || len(differing) == 0 {
		return false, err
	}
	written, err := c.run(env, nil, "write-tree") // the commit needs the same objects
	if err != nil {
		return false, err
	}

	tree := strings.TrimSpace(string(written))
	entries, err := c.Tree(tree)
	if err != nil || len(entries) == 0 {
		return false, err
	}
	return true, c.Extract(tree, into)
}

func isSameFile(a, b string) bool {
	first, _ := os.Stat(a) // SameFile is false for a missing file
	second, _ := os.Stat(b)
	return os.SameFile(first, second)
}
