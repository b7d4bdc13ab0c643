package certfile

import (
	"os"
	"path/filepath"
)

// Issued is the set of the certificates and keys that certbot has, or had before a renewal.
type Issued map[string]bool

// ReadIssued returns those of the machine whose files are below root.
func ReadIssued(root string) Issued {
	issued := Issued{}
	names, _ := filepath.Glob(filepath.Join(root, "/etc/letsencrypt/*/*/*.pem")) // the pattern is valid
	for _, name := range names {
		for _, block := range Blocks(readSmall(name), "") { // the target of a link is among the names
			issued[string(block)] = true
		}
	}
	return issued
}

// HasCopyAt reports whether a file begins with one of the certificates or keys.
func (issued Issued) HasCopyAt(name string) bool {
	if len(issued) == 0 {
		return false
	}
	blocks := Blocks(readSmall(name), "")
	return len(blocks) > 0 && issued[string(blocks[0])]
}

// readSmall returns the content of a regular file of up to 1 MiB, or else nil.
func readSmall(name string) []byte {
	info, err := os.Lstat(name)
	if err != nil || !info.Mode().IsRegular() || info.Size() > 1<<20 {
		return nil
	}
	raw, _ := os.ReadFile(name)
	return raw
}
