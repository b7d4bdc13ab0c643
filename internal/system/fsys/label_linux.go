package fsys

import (
	"fmt"

	"golang.org/x/sys/unix"
)

func (n node) SetLabel(label string) error {
	return n.viaProc("set the SELinux label", func() error { return unix.Setxattr(n.proc(), LabelName, []byte(label+"\x00"), 0) })
}

func (f *file) SetLabel(label string) error { return node(f.fd).SetLabel(label) }

func (d *dir) PinLink(name string) (Node, error) {
	n, info, err := d.pin(name)
	if err != nil {
		return nil, err
	}
	if info.Kind != KindSymlink {
		n.Close()
		return nil, fmt.Errorf("open: not a symlink: %w", unix.EINVAL)
	}
	return n, nil
}
