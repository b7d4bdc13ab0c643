package confine

import (
	"fmt"
	"strings"
)

// Status describes how far a process is confined.
type Status struct {
	// Landlock is the version of the kernel's Landlock interface that confines writes; 0 if writes are not confined.
	Landlock int
	// NoLandlock is the reason why writes are not confined; nil if they are.
	NoLandlock error
	// Writable are the folders below which the process may write.
	Writable []string
	// Temp is the folder for temporary files of the programs that the process starts. Set it as their TMPDIR.
	Temp string
	// Capabilities are those that the process still has, by their names in capabilities(7) without CAP_, in lower
	// case.
	Capabilities []string
	// NoDrop is the reason why the other capabilities could not be dropped; nil if they were.
	NoDrop error
}

// String returns the status as one line for people.
func (s Status) String() string {
	var b strings.Builder
	switch {
	case s.NoLandlock != nil:
		fmt.Fprintf(&b, "writes are not confined: %v", s.NoLandlock)
	case len(s.Writable) == 0:
		fmt.Fprintf(&b, "confined: landlock abi %d, writes nowhere", s.Landlock)
	default:
		fmt.Fprintf(&b, "confined: landlock abi %d, writes only below %s", s.Landlock, strings.Join(s.Writable, " and "))
	}
	switch {
	case s.NoDrop != nil:
		fmt.Fprintf(&b, "; capabilities were kept: %v", s.NoDrop)
	case len(s.Capabilities) == 0:
		b.WriteString("; capabilities: none")
	default:
		fmt.Fprintf(&b, "; capabilities: %s", strings.Join(s.Capabilities, ", "))
	}
	return b.String()
}
