package codecache

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"gyrum.ai/internal/system/own"
)

// SealName is a file beside the compiled code of a module. It lists every file of the entry with its checksum. The
// engine does not load an entry that has other files or differs by a single bit, because a wrong offset in native code
// crashes the process.
const SealName = "seal"

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// intact reports whether the files in the folder are exactly those in its seal file, with the same checksums.
func intact(dir string) bool {
	want, err := os.ReadFile(filepath.Join(dir, SealName))
	if err != nil {
		return false
	}
	got, err := checksums(dir)
	return err == nil && bytes.Equal(want, got)
}

// Seal writes the seal file with the checksums of all files in the folder.
func Seal(dir string) error {
	content, err := checksums(dir)
	if err != nil {
		return err
	}
	return own.WriteFile(filepath.Join(dir, SealName), content) // a power cut that damages it changes its checksum
}

// compiledIn lists the compiled files in a module's folder. It skips temporary files, which may be incomplete.
func compiledIn(dir string) (files []string) {
	_ = filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() && d.Name() != SealName && !strings.HasSuffix(path, ".tmp") {
			files = append(files, path)
		}
		return err
	})
	return files
}

// checksums lists the compiled files in a module's folder, each with its checksum.
func checksums(dir string) ([]byte, error) {
	var out bytes.Buffer
	for _, path := range compiledIn(dir) {
		info, err := os.Lstat(path)
		if err != nil {
			return nil, err
		}
		if !info.Mode().IsRegular() || owner(info) != os.Geteuid() { // written while another user had access to the folder
			return nil, fmt.Errorf("%s is not a regular file of this user", path)
		}
		f, err := os.Open(path)
		if err != nil {
			return nil, err
		}
		sum := crc32.New(castagnoli)
		_, err = io.Copy(sum, f)
		f.Close()
		if err != nil {
			return nil, err
		}
		fmt.Fprintf(&out, "%08x %s\n", sum.Sum32(), strings.TrimPrefix(path, dir))
	}
	return out.Bytes(), nil
}
