package schedule

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// Verify returns an error unless a stored catalog is the one that was last applied over SSH. A check of any other could find a wrong
// host in sync.
func (h Host) Verify(a *Applied) error {
	digest, err := digestOfTree(h.Catalog(a))
	if err != nil {
		return fmt.Errorf("the stored catalog cannot be read (%w); gyrum ssh apply stores it again", err)
	}
	if digest != a.Digest {
		return fmt.Errorf("the stored catalog in %s was edited or is damaged; gyrum ssh apply stores it again", h.Catalog(a))
	}
	return nil
}

// digestOfTree returns a digest of the names and contents of the regular files below a directory.
func digestOfTree(dir string) (string, error) {
	tree := sha256.New()
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		f, err := os.Open(filepath.Join(dir, name))
		if err != nil {
			return err
		}
		defer f.Close()
		content := sha256.New()
		if _, err := io.Copy(content, f); err != nil {
			return err
		}
		fmt.Fprintf(tree, "%x %q\n", content.Sum(nil), name)
		return nil
	})
	return hex.EncodeToString(tree.Sum(nil)), err
}
