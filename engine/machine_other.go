//go:build !linux

package engine

import (
	"fmt"
	"runtime"
)

// thisMachine returns an error, because gyrum manages only Linux hosts. Commands that need no host work on other systems too.
func thisMachine(Config, *Catalog, string) (Machine, error) {
	return nil, fmt.Errorf("gyrum can check and change only Linux hosts, and this machine runs %s; use --replay to check "+
		"the tape of a host", runtime.GOOS)
}
