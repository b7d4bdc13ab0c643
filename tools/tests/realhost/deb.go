package realhost

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// Deb describes a Debian package that the test builds.
type Deb struct {
	Name, Version string
	// Arch is the architecture. Empty means "all".
	Arch string
	// Control lists further lines of the control file, such as "Depends: other".
	Control []string
	// Files maps absolute paths to contents; a path in a bin folder becomes executable.
	Files map[string]string
	// Conffiles lists the paths of Files that are conffiles.
	Conffiles []string
	// Scripts maps postinst, prerm and so on to shell commands.
	Scripts map[string]string
	// Triggers is the content of the file triggers (deb-triggers(5)).
	Triggers string `json:",omitempty"`
	// Uncompressed makes the size of the file independent of times and of small changes.
	Uncompressed bool `json:",omitempty"`
}

func (d Deb) arch() string {
	if d.Arch == "" {
		return "all"
	}
	return d.Arch
}

func (d Deb) fileName() string {
	return fmt.Sprintf("%s_%s_%s.deb", d.Name, strings.ReplaceAll(d.Version, ":", "%3a"), d.arch())
}

func (d Deb) control() string {
	var b strings.Builder
	fmt.Fprintf(&b, "Package: %s\nVersion: %s\nArchitecture: %s\nMaintainer: Test <test@example.org>\n", d.Name, d.Version, d.arch())
	for _, line := range d.Control {
		fmt.Fprintln(&b, line)
	}
	fmt.Fprintln(&b, "Description: test package")
	return b.String()
}

// build builds the package in dir.
func (d Deb) build(ctx context.Context, dir string) error {
	tree, err := os.MkdirTemp("", "deb-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(tree)
	if err := os.Chmod(tree, 0o755); err != nil {
		return err
	}
	files := map[string]string{"DEBIAN/control": d.control()}
	if len(d.Conffiles) > 0 {
		files["DEBIAN/conffiles"] = strings.Join(d.Conffiles, "\n") + "\n"
	}
	if d.Triggers != "" {
		files["DEBIAN/triggers"] = d.Triggers + "\n"
	}
	for name, body := range d.Scripts {
		files["DEBIAN/"+name] = "#!/bin/sh\nset -e\n" + body + "\n"
	}
	for name, body := range d.Files {
		files[name] = body
	}
	for name, body := range files {
		path := filepath.Join(tree, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return err
		}
		mode := os.FileMode(0o644)
		if _, script := d.Scripts[filepath.Base(name)]; script && strings.HasPrefix(name, "DEBIAN/") || strings.HasSuffix(filepath.Dir(name), "bin") {
			mode = 0o755
		}
		if err := os.WriteFile(path, []byte(body), mode); err != nil {
			return err
		}
	}
	compression := "-Zgzip"
	if d.Uncompressed {
		compression = "-Znone"
	}
	return run(ctx, "dpkg-deb", compression, "--root-owner-group", "-b", tree, filepath.Join(dir, d.fileName()))
}

// writeRepository builds the packages in dir and writes the index of a flat apt repository for all packages there.
func writeRepository(ctx context.Context, dir string, packages []Deb) error {
	index, err := buildAndIndex(ctx, dir, packages)
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, "Packages"), index, 0o644)
}

// buildAndIndex builds the packages in dir and returns the index of all packages there.
func buildAndIndex(ctx context.Context, dir string, packages []Deb) ([]byte, error) {
	for _, d := range packages {
		if err := d.build(ctx, dir); err != nil {
			return nil, err
		}
	}
	files, err := filepath.Glob(filepath.Join(dir, "*.deb"))
	if err != nil {
		return nil, err
	}
	var index []byte
	for _, file := range files {
		entry, err := indexEntry(ctx, file)
		if err != nil {
			return nil, err
		}
		index = append(index, entry...)
	}
	return index, nil
}

// indexEntry returns the paragraph that describes a package in the index of a flat repository.
func indexEntry(ctx context.Context, file string) ([]byte, error) {
	control, err := exec.CommandContext(ctx, "dpkg-deb", "--field", file).Output()
	if err != nil {
		return nil, fmt.Errorf("dpkg-deb --field %s: %w", file, err)
	}
	raw, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	const format = "%s\nFilename: ./%s\nSize: %d\nSHA256: %x\n\n"
	return fmt.Appendf(nil, format, bytes.TrimSpace(control), filepath.Base(file), len(raw), sha256.Sum256(raw)), nil
}
