package discover

import (
	"context"
	"crypto/md5" // dpkg and ucf record files by it
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"gyrum.ai/internal/system/pkgdb"
)

// downloadTime limits the download of one package.
const downloadTime = 30 * time.Second

// original is the content with which a package delivers a configuration file.
type original struct {
	raw []byte
	// isExact is set if it has the digest that dpkg or ucf recorded. Otherwise it is empty, or from another version of the package.
	isExact bool
	// isPackaged is set if a digest was recorded.
	isPackaged bool
}

// original returns the package's version of a file. A copy on the host counts only with the recorded digest, so it needs no trust.
func (m *Machine) original(f *file) original {
	if _, known := m.originals[f.path]; !known {
		m.originals[f.path] = m.findOriginal(f)
	}
	return m.originals[f.path]
}

// samples returns the templates and examples for a file that packages ship, such as the one from
// which PostgreSQL's tools make pg_hba.conf.
func (m *Machine) samples(f *file) (all [][]byte) {
	if m.sharedByName == nil {
		m.sharedByName = map[string][]string{}
		for path := range m.owners {
			if strings.HasPrefix(path, "/usr/share/") {
				name := filepath.Base(strings.TrimSuffix(path, ".sample"))
				m.sharedByName[name] = append(m.sharedByName[name], path)
			}
		}
	}

	for _, path := range m.sharedByName[filepath.Base(f.path)] {
		if _, raw, err := readFile(m.host.path(path)); err == nil {
			all = append(all, raw)
		}
	}
	return all
}

func (m *Machine) findOriginal(f *file) original {
	digest := m.shipped[f.path]
	var of *pkg
	for _, p := range m.owners[f.path] {
		if p.Conffiles[f.path] != "" {
			digest, of = p.Conffiles[f.path], p
		}
	}
	if digest == "" {
		return original{}
	}
	if of == nil && len(m.packagedWithDigest(digest)) == 0 { // a script may have recorded an edited file
		return original{isPackaged: true}
	}
	if m.asShipped(f) {
		return original{raw: f.raw, isExact: true, isPackaged: true}
	}
	candidates := []string{"/var/lib/ucf/cache/" + strings.ReplaceAll(f.path, "/", ":")}
	for _, suffix := range []string{".dpkg-dist", ".ucf-dist", ".orig", ".bak", "~"} {
		candidates = append(candidates, f.path+suffix)
	}
	if of == nil {
		for _, template := range m.packagedWithDigest(digest) {
			candidates = append(candidates, template.path)
		}
	}
	for _, path := range candidates {
		if raw, found := readWithDigest(m.host.path(path), digest); found {
			return original{raw: raw, isExact: true, isPackaged: true}
		}
	}
	found := original{isPackaged: true}
	if of != nil {
		found.raw, found.isExact = m.downloadOriginal(of, f.path, digest)
	}
	return found
}

func readWithDigest(name, digest string) ([]byte, bool) {
	_, raw, err := readFile(name)
	return raw, err == nil && fmt.Sprintf("%x", md5.Sum(raw)) == digest
}

// packagedFile is a file that the package of a name ships.
type packagedFile struct{ of, path string }

// packagedWithDigest returns the files of packages that have a digest, such as the template that ucf copied.
func (m *Machine) packagedWithDigest(digest string) []packagedFile {
	if m.byDigest != nil {
		return m.byDigest[digest]
	}

	m.byDigest = map[string][]packagedFile{}
	for _, list := range pkgdb.Open(m.host.Root).FileLists() {
		raw, _ := os.ReadFile(strings.TrimSuffix(list.Path, ".list") + ".md5sums") // a package may have none
		for line := range strings.Lines(string(raw)) {
			sum, path, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "  ")
			m.byDigest[sum] = append(m.byDigest[sum], packagedFile{list.Package, "/" + path})
		}
	}
	return m.byDigest[digest]
}

// downloadOriginal takes a conffile from its package, because dpkg keeps no copy.
func (m *Machine) downloadOriginal(of *pkg, path, digest string) ([]byte, bool) {
	if m.mirrorIsSlow {
		return nil, false
	}
	dir, err := os.MkdirTemp("", "gyrum-adopt-")
	if err != nil {
		return nil, false
	}
	defer os.RemoveAll(dir)
	ctx, cancel := context.WithTimeout(context.Background(), downloadTime)
	defer cancel()
	run := func(argv ...string) string { return m.host.output(ctx, argv...) }
	copied := pkgdb.Open(m.host.Root).Extract(run, of.Name, path, dir)
	m.mirrorIsSlow = ctx.Err() != nil
	return readWithDigest(copied, digest)
}
