package files

import (
	"errors"
	"path"
	"strings"
	"syscall"

	"gyrum.ai/internal/system/fsys"
)

// Labeler returns the SELinux label for something of a kind at a path. current is its present label, or "" if it is new.
// An empty result leaves the label to the kernel.
type Labeler func(path, kind, current string) (string, error)

// labelFor returns the label for the last element of a location, given the attributes that it has or inherits.
func (t WriteTree) labelFor(at *location, kind string, attrs map[string][]byte) (string, error) {
	current := strings.TrimRight(string(attrs[fsys.LabelName]), "\x00")
	if t.Label == nil {
		return "", nil
	}
	want, err := t.Label(path.Join(at.real, at.base), kind, current)
	if want == current {
		want = ""
	}
	return want, err
}

// relabel gives an inode the label for a location. A new inode's inherited label does not count.
func (t WriteTree) relabel(at *location, node fsys.Node, kind string, isNew bool) (err error) {
	var attrs map[string][]byte
	if t.Label != nil && !isNew {
		if attrs, err = node.Attributes(); err != nil {
			return err
		}
	}
	label, err := t.labelFor(at, kind, attrs)
	if err != nil {
		return err
	}
	return setLabel(node, label)
}

// LabelEntry gives a name in an open directory the label for the path p, where it is or will be. It skips what does not belong to
// uid or has other hard links, because the directory's owner could have put it there.
func (t WriteTree) LabelEntry(dir fsys.Dir, name, p, kind string, uid uint32) error {
	at := &location{real: p}
	if label, err := t.labelFor(at, kind, nil); err != nil || label == "" {
		return err
	}
	if batched, ok := dir.(*batchDir); ok {
		dir = batched.Dir
	}
	pin := dir.Pin
	if kind == fsys.KindSymlink {
		pinner, ok := dir.(fsys.LinkPinner)
		if !ok {
			return nil
		}
		pin = pinner.PinLink
	}
	node, err := pin(name)
	if err != nil {
		return err
	}
	defer node.Close()
	info, err := node.Stat()
	if err != nil || info.Kind != kind || info.UID != uid || kind != fsys.KindDirectory && info.Nlink > 1 {
		return err
	}
	return t.relabel(at, node, kind, kind != fsys.KindDirectory)
}

// setLabel labels a Node or a File, unless the label is empty or cannot be stored. EPERM comes from a kernel without SELinux, to a
// process without CAP_SYS_ADMIN; a denial by the policy is EACCES.
func setLabel(inode any, label string) error {
	switch inode := inode.(type) {
	case batchNode:
		return setLabel(inode.Node, label)
	case batchFile:
		return setLabel(inode.File, label)
	case fsys.Labeled:
		if label == "" {
			return nil
		}
		if err := inode.SetLabel(label); !errors.Is(err, syscall.ENOTSUP) && !errors.Is(err, syscall.EPERM) {
			return err
		}
	}
	return nil
}
