// Package mounttab parses the kernel's mount table, proc_pid_mountinfo(5), and fstab(5). All fields are returned without their escapes.
package mounttab

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
)

// Mount is a line of the kernel's mount table.
type Mount struct {
	ID, Parent uint64
	// Number is the device's MAJOR:MINOR, and Root the directory of the file system that is mounted.
	Number, Root string
	// Path is the mount point.
	Path string
	// Source can be empty.
	Type, Source string
	// Options belong to the mount, and SuperOptions to the file system. Both are separated by commas.
	Options, SuperOptions string
	// Tags describe the propagation, as in shared:1.
	Tags []string
}

// Has reports whether the mount or its file system has an option, such as ro.
func (m Mount) Has(option string) bool {
	return slices.Contains(strings.Split(m.Options+","+m.SuperOptions, ","), option)
}

// Self is the process argument for the calling process.
const Self = "self"

// InfoPath returns the file with the mounts that a process sees. The process is an id or Self.
func InfoPath(process string) string { return "/proc/" + process + "/mountinfo" }

// Read returns the mounts that a process sees, like ParseInfo.
func Read(process string) ([]Mount, error) {
	text, err := os.ReadFile(InfoPath(process))
	if err != nil {
		return nil, err
	}
	return ParseInfo(string(text))
}

// ParseInfo returns the mounts in the kernel's order. If a line is malformed, it returns the other mounts and an error.
func ParseInfo(text string) ([]Mount, error) {
	var mounts []Mount
	var firstErr error
	number := 0
	for line := range strings.Lines(text) {
		number++
		m, err := parseMount(strings.TrimSuffix(line, "\n"))
		if err == nil {
			mounts = append(mounts, m)
		} else if firstErr == nil {
			firstErr = fmt.Errorf("line %d of the kernel's mount table %w", number, err)
		}
	}
	return mounts, firstErr
}

func parseMount(line string) (Mount, error) {
	const fixedFields = 6
	fields := strings.Split(line, " ") // not Fields, because the source can be empty
	separator := slices.Index(fields, "-")
	if separator < fixedFields || len(fields) < separator+4 {
		return Mount{}, errors.New("has an unknown form")
	}
	id, badID := strconv.ParseUint(fields[0], 10, 64)
	parent, badParent := strconv.ParseUint(fields[1], 10, 64)
	if badID != nil || badParent != nil {
		return Mount{}, errors.New("does not begin with two mount ids")
	}
	return Mount{
		ID:           id,
		Parent:       parent,
		Number:       fields[2],
		Root:         unescape(fields[3]),
		Path:         unescape(fields[4]),
		Options:      fields[5],
		Tags:         fields[fixedFields:separator],
		Type:         unescape(fields[separator+1]),
		Source:       unescape(fields[separator+2]),
		SuperOptions: unescape(strings.Join(fields[separator+3:], " ")), // CIFS does not escape spaces
	}, nil
}

// Origin identifies a mounted directory. Unlike a mount id, it is the same in all mount namespaces.
type Origin struct{ Number, Root string }

// Roots returns what is mounted at /, the visible mount last. A plain chroot has none.
func Roots(mounts []Mount) []Origin {
	var roots []Origin
	for _, m := range mounts {
		if m.Path == "/" {
			roots = append(roots, Origin{Number: m.Number, Root: m.Root})
		}
	}
	return roots
}
