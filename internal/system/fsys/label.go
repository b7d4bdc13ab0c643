package fsys

// LabelName is the extended attribute that holds a file's SELinux label.
const LabelName = "security.selinux"

// Labeled is an optional interface of a Node or a File.
type Labeled interface {
	// SetLabel sets the SELinux label.
	SetLabel(label string) error
}

// LinkPinner is an optional interface of a Dir.
type LinkPinner interface {
	// PinLink is like Pin for a symlink itself. Anything else is EINVAL.
	PinLink(name string) (Node, error)
}
