package main

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
)

// builtDirs have the results of make build, which the tests use and git ignores.
var builtDirs = []string{"bin", "plugins/dist"}

// tree is the checkout on which a run began.
type tree struct {
	// digest covers the commit, and the content and mode of every file that is tracked, new or built.
	digest string
	// stamp covers the sizes and times of those files, which are cheaper to read again.
	stamp string
}

func readTree(ctx context.Context) (tree, error) {
	below, err := git(ctx, "rev-parse", "--show-prefix")
	if err != nil {
		return tree{}, err
	}
	if below != "" { // a copy inside another repository, which may ignore it
		return tree{}, errors.New("this directory is not a git checkout")
	}
	commit, err := git(ctx, "rev-parse", "HEAD")
	if err != nil {
		return tree{}, err
	}
	stamp, err := digestOfFiles(ctx, stampOf)
	if err != nil {
		return tree{}, err
	}
	contents, err := digestOfFiles(ctx, contentOf)
	return tree{digest: digestOf(commit, contents), stamp: stamp}, err
}

// hasChanged reports whether a file has been written, added or removed since the tree was read, or whether that is unknown.
func (t tree) hasChanged(ctx context.Context) bool {
	stamp, err := digestOfFiles(ctx, stampOf)
	return err != nil || stamp != t.stamp
}

// digestOfFiles returns a digest of what describe returns for each file of the tree.
func digestOfFiles(ctx context.Context, describe func(name string, info fs.FileInfo) (string, error)) (string, error) {
	// The user's own lists of ignored files do not count, because Go compiles such files too.
	sources, err := git(ctx, "ls-files", "-z", "--cached", "--others", "--exclude-per-directory=.gitignore")
	if err != nil {
		return "", err
	}
	built, err := git(ctx, append([]string{"ls-files", "-z", "--others", "--"}, builtDirs...)...)
	if err != nil {
		return "", err
	}
	names := strings.FieldsFunc(sources+built, func(r rune) bool { return r == 0 })
	slices.Sort(names)
	var parts []string
	for _, name := range names {
		info, err := os.Lstat(name)
		if errors.Is(err, fs.ErrNotExist) { // the deletion is not committed
			continue
		}
		if err != nil {
			return "", err
		}
		if info.IsDir() { // another repository, such as a linked work tree
			continue
		}
		description, err := describe(name, info)
		if err != nil {
			return "", err
		}
		parts = append(parts, name, info.Mode().String(), description)
	}
	return digestOf(parts...), nil
}

func stampOf(_ string, info fs.FileInfo) (string, error) {
	return fmt.Sprint(info.Size(), info.ModTime().UnixNano()), nil
}

func contentOf(name string, info fs.FileInfo) (string, error) {
	if info.Mode()&fs.ModeSymlink != 0 {
		return os.Readlink(name)
	}
	content, err := os.ReadFile(name)
	return fmt.Sprintf("%x", sha256.Sum256(content)), err
}

func digestOf(parts ...string) string {
	return fmt.Sprintf("%x", sha256.Sum256([]byte(strings.Join(parts, "\x00"))))
}
