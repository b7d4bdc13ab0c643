package plugin

import (
	"syscall"

	"github.com/tetratelabs/wazero/experimental"

	"gyrum.ai/internal/util/largepages"
)

// memory reserves address space for the memory of an instance. The kernel provides the pages when they are used. So
// the memory is rarely copied when it grows, and it is not part of Go's heap.
type memory struct {
	// space has the current size as its length, and the reserved size as its capacity.
	space []byte
	limit uint64
	// spare holds the memories of the module's closed instances. Clearing one costs much less than its page faults.
	spare chan []byte
}

// Limits of the spare memories of one module.
const (
	maxSpares     = 2
	maxSpareBytes = 8 << 20
)

// firstReservation is enough for nearly every instance. A host that does not overcommit memory counts
// each reservation in full, so a higher limit is reserved only when it is needed.
const firstReservation = 64 << 20

// Allocate implements experimental.MemoryAllocator.
func (m *memory) Allocate(_, limit uint64) experimental.LinearMemory {
	m.limit = limit
	select {
	case m.space = <-m.spare:
		clear(m.space)
	default:
		size := min(limit, firstReservation)
		m.space = reserve(size)
		if m.space == nil {
			m.space = make([]byte, size) // use Go's heap if the kernel cannot reserve the address space
		}
	}
	m.space = m.space[:0]
	return m
}

// reserve returns nil if the kernel refuses.
func reserve(size uint64) []byte {
	const flags = syscall.MAP_PRIVATE | syscall.MAP_ANON | syscall.MAP_NORESERVE
	space, err := syscall.Mmap(-1, 0, int(size), syscall.PROT_READ|syscall.PROT_WRITE, flags)
	if err != nil {
		return nil
	}
	largepages.Prefer(space) // an instance writes to most of its first megabytes
	return space
}

// Reallocate returns the first size bytes of the memory, or nil if the memory cannot be so large.
func (m *memory) Reallocate(size uint64) []byte {
	if size > m.limit {
		return nil
	}

	if size > uint64(cap(m.space)) {
		larger := reserve(min(2*size, m.limit))
		if larger == nil {
			return nil
		}
		copy(larger, m.space)
		unmap(m.space)
		m.space = larger
	}

	m.space = m.space[:size]
	return m.space
}

// Free does nothing. The runtime calls it only for some of the instances that fail, so release frees the memory of
// every instance.
func (m *memory) Free() {}

func (m *memory) release() {
	space := m.space
	m.space = nil
	if space != nil && len(space) <= maxSpareBytes {
		select {
		case m.spare <- space:
			return
		default:
		}
	}
	unmap(space)
}

// unmap ignores memory that is not mapped.
func unmap(space []byte) { _ = syscall.Munmap(space[:cap(space)]) }

// dropSpares frees the module's spare memories.
func (s *sandbox) dropSpares() {
	for {
		select {
		case space := <-s.spare:
			unmap(space)
		default:
			return
		}
	}
}
