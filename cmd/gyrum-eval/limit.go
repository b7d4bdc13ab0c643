package main

import (
	"runtime/debug"
	"syscall"

	"gyrum.ai/engine/catalog/evaluate"
)

// limit takes from this process what an evaluation does not need: more memory than it may use, new files and connections,
// and a life after its parent. Standard input and output are open already.
func limit() error {
	debug.SetMemoryLimit(evaluate.Memory * 3 / 4)
	for resource, most := range map[int]uint64{
		syscall.RLIMIT_DATA:   evaluate.Memory,
		syscall.RLIMIT_NOFILE: 0,
		syscall.RLIMIT_CORE:   0,
	} {
		if err := syscall.Setrlimit(resource, &syscall.Rlimit{Cur: most, Max: most}); err != nil {
			return err
		}
	}
	return endWithParent()
}
