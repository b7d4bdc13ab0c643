package system

import (
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/initroot"
)

type initMounts struct{}

// Mountinfo returns the machine's mounts. Those of this process differ in a unit with a sandbox.
func (initMounts) Mountinfo() (string, error) {
	if err := initroot.Check(); err != nil {
		return "", fault.New(fault.Unavailable, "%w; use --image to build an image", err)
	}
	text, err := initroot.MountTable()
	return string(text), err
}
