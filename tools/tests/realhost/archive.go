package realhost

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// archive holds the packages that recipes have taken from one Debian release. Each package is downloaded once, and is stored without
// compression, which would cost a quarter of the CPU time of every test that installs it.
type archive struct {
	// dir is a copy of the bare system. Its apt reaches the mirror, and never installs anything.
	dir string
}

// The directories of an archive.
const (
	// downloadDir has the packages as the mirror has sent them.
	downloadDir = "/srv/downloads"
	// poolDir has the uncompressed packages, each with its entry for a repository's index.
	poolDir = "/srv/pool"
)

// linkFromArchive links a recipe's packages, with their dependencies and recommendations, into the
// directory repo. It returns their entries for the repository's index. apt resolves each of the
// conflicting packages alone.
func linkFromArchive(ctx context.Context, bare, repo string, r Recipe) ([]byte, error) {
	if len(r.Archive) == 0 {
		return nil, nil
	}
	a := archive{dir: bare + "-archive"}
	err := once(a.dir, func(dir string) error {
		copied := run(ctx, "cp", "-a", "--reflink=auto", bare, dir)
		return errors.Join(copied, os.MkdirAll(dir+downloadDir, 0o755), os.MkdirAll(dir+poolDir, 0o755))
	})
	if err != nil {
		return nil, err
	}
	held, err := lock(a.dir)
	if err != nil {
		return nil, err
	}
	defer held.Close()

	err = Download(ctx, "chroot", a.dir, "apt-get", "update", "-qq", "--error-on=any")
	if err != nil {
		return nil, err
	}

	requests := [][]string{r.Archive}
	for _, name := range r.Conflicting {
		requests = append(requests, []string{name})
	}
	if r.Matching != "" {
		requests = append(requests, []string{"--reinstall", r.Matching})
	}

	var files []string
	for _, request := range requests {
		more, err := a.download(ctx, request)
		if err != nil {
			return nil, err
		}
		for _, file := range more {
			if !slices.Contains(files, file) {
				files = append(files, file)
			}
		}
	}

	var index []byte
	for _, file := range files {
		entry, err := a.store(ctx, file)
		if err != nil {
			return nil, err
		}
		index = append(index, entry...)
		err = os.Link(filepath.Join(a.dir, poolDir, file), filepath.Join(repo, file))
		if err != nil {
			return nil, err
		}
	}
	return index, nil
}

// download returns the file names of all that the packages need on a bare system, and fetches those that the archive lacks.
func (a archive) download(ctx context.Context, packages []string) ([]string, error) {
	fmt.Fprintf(os.Stderr, "realhost: fetching %s and what they need, once\n", strings.Join(packages, ", "))
	install := append([]string{a.dir, "apt-get", "install", "-y", "-qq", "-o", "APT::Sandbox::User=root"}, packages...)
	err := Download(ctx, "chroot", append(install, "--download-only", "-o", "Dir::Cache::archives="+downloadDir)...)
	if err != nil {
		return nil, err
	}
	// apt lists only what is not in its own download directory, which stays empty.
	listing, err := exec.CommandContext(ctx, "chroot", append(install, "--print-uris")...).Output()
	if err != nil {
		return nil, fmt.Errorf("list the files of %s: %w", strings.Join(packages, ", "), err)
	}
	var files []string
	for line := range strings.Lines(string(listing)) {
		var url, file string
		_, err := fmt.Sscan(line, &url, &file)
		if err != nil {
			return nil, fmt.Errorf("apt-get --print-uris printed %q: %w", line, err)
		}
		files = append(files, file)
	}
	return files, nil
}

// store puts a downloaded package into the pool, unless it is there, and returns its entry for a repository's index.
func (a archive) store(ctx context.Context, file string) ([]byte, error) {
	stored := filepath.Join(a.dir, poolDir, file)
	entryFile := stored + ".entry"
	entry, err := os.ReadFile(entryFile)
	isComplete := err == nil && bytes.HasSuffix(entry, []byte("\n\n"))
	if isComplete {
		return entry, nil
	}
	err = uncompress(ctx, filepath.Join(a.dir, downloadDir, file), stored)
	if err != nil {
		return nil, fmt.Errorf("uncompress %s: %w", file, err)
	}
	entry, err = indexEntry(ctx, stored)
	if err != nil {
		return nil, err
	}
	return entry, os.WriteFile(entryFile, entry, 0o644)
}

// uncompress writes a package with the same two tar files as the package from. The format is that of deb(5).
func uncompress(ctx context.Context, from, to string) error {
	control, err := exec.CommandContext(ctx, "dpkg-deb", "--ctrl-tarfile", from).Output()
	if err != nil {
		return err
	}
	data, err := exec.CommandContext(ctx, "dpkg-deb", "--fsys-tarfile", from).Output()
	if err != nil {
		return err
	}
	out, err := os.Create(to)
	if err != nil {
		return err
	}
	_, err = io.WriteString(out, "!<arch>\n")
	return errors.Join(
		err,
		writeMember(out, "debian-binary", []byte("2.0\n")),
		writeMember(out, "control.tar", control),
		writeMember(out, "data.tar", data),
		out.Close(),
	)
}

// writeMember appends a file to an ar archive. The content must have an even length, as a tar file has.
func writeMember(out io.Writer, name string, content []byte) error {
	const modified, owner, group, mode = 0, 0, 0, 0o100644
	_, err := fmt.Fprintf(out, "%-16s%-12d%-6d%-6d%-8o%-10d`\n", name, modified, owner, group, mode, len(content))
	if err != nil {
		return err
	}
	_, err = out.Write(content)
	return err
}
