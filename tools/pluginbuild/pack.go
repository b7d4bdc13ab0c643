package main

import (
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"gyrum.ai/internal/util/canonical"
)

// packedKey is the entry of the build's record that identifies the packed modules.
const packedKey = "packed"

// pack writes the modules as deltas against the smallest one, unless that is done. The program embeds these files. The smallest module is
// the best base, because it is nearly only the code that all modules share.
func (b *build) pack(recorded string) (err error) {
	if b.packed, err = b.packedDigest(); err != nil || b.packed == recorded {
		return err
	}
	scratch, err := os.MkdirTemp(filepath.Dir(b.state), "pack-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(scratch)
	if err := b.runPacker(scratch); err != nil {
		return err
	}
	written := packedIn(scratch)
	for _, name := range packedIn(b.dist) {
		if !slices.Contains(written, name) { // its type was removed
			if err := os.Remove(filepath.Join(b.dist, name)); err != nil {
				return err
			}
		}
	}
	for _, name := range written {
		content, err := os.ReadFile(filepath.Join(scratch, name))
		if err == nil {
			err = b.writeIfOther(filepath.Join(b.dist, name), content)
		}
		if err != nil {
			return err
		}
	}
	b.packed, err = b.packedDigest()
	return err
}

// runPacker runs a command, because the format is internal to plugins.
func (b *build) runPacker(dir string) error {
	var files []string
	var base string
	smallest := int64(math.MaxInt64)
	for _, m := range b.modules {
		file := filepath.Join(b.dist, m.file())
		if info, err := os.Stat(file); err == nil && info.Size() < smallest {
			base, smallest = file, info.Size()
		}
		files = append(files, file)
	}
	cmd := exec.Command("go", append([]string{"run", "./internal/pack", dir, base}, files...)...)
	cmd.Dir, cmd.Env = b.plugins, append(os.Environ(), "GOOS=", "GOARCH=", "GOWORK=off")
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("packing the modules: %w\n%s", err, out)
	}
	return nil
}

func packedIn(dir string) (names []string) {
	entries, _ := os.ReadDir(dir) // writing to it reports the error
	for _, e := range entries {
		if ext := filepath.Ext(e.Name()); ext == ".delta" || ext == ".base" {
			names = append(names, e.Name())
		}
	}
	return names
}

// packedDigest returns a hash of the packer, its input and its output.
func (b *build) packedDigest() (string, error) {
	all, err := b.digest("internal/delta", "internal/pack")
	if err != nil {
		return "", err
	}
	for _, m := range b.modules {
		all += m.file() + m.sum
	}
	for _, name := range packedIn(b.dist) {
		sum, err := sumOf(filepath.Join(b.dist, name))
		if err != nil {
			return "", err
		}
		all += name + sum
	}
	return canonical.Digest([]byte(all)), nil
}
