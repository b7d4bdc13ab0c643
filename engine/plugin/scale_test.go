package plugin

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"gyrum.ai/internal/drift"
)

func TestReusedMemoryIsZero(t *testing.T) {
	box := &sandbox{spare: make(chan []byte, maxSpares)}
	defer box.dropSpares()
	for _, size := range []int{3 << 16, 1 << 16, 4 << 16, maxSpareBytes + 1, 1 << 16} {
		m := memory{spare: box.spare}
		view := m.Allocate(0, 64<<20).Reallocate(uint64(size))
		if !bytes.Equal(view, make([]byte, size)) {
			t.Fatalf("a memory of %d bytes has data of an earlier instance", size)
		}
		copy(view, bytes.Repeat([]byte{1}, size))
		m.release()
		if kept := len(box.spare) == 1; kept != (size <= maxSpareBytes) {
			t.Errorf("a memory of %d bytes is kept: %v", size, kept)
		}
	}
}

func TestTheTracesOfALargeHostFit(t *testing.T) {
	dir, limits, h := tracedDir(t), testLimits(), &fakeHost{}
	limits.Batch = 1
	var rs []drift.Resource
	for i := range maxTraceFiles {
		rs = append(rs, probeResource("/"+strconv.Itoa(i)))
	}
	lookAt(t, dir, limits, h, rs, nil)
	if lookAt(t, dir, limits, h, rs, nil).loaded {
		t.Error("the second check ran the module")
	}
	lookAt(t, dir, limits, h, []drift.Resource{probeResource("/other")}, nil)
	if list, _ := os.ReadDir(filepath.Join(dir, tracesDir, "probe")); len(list) != 2*len(rs)-2 {
		t.Errorf("a check of one resource leaves %d of %d traces", len(list), 2*len(rs))
	}
}

func TestPrime(t *testing.T) {
	s := newTestStore(t, probeModules(t), CacheConfig{Dir: tracedDir(t)}, testLimits())
	if failed := s.Prime("nosuch"); !errors.Is(failed["nosuch"], ErrNoPlugin) || len(s.Loaded()) > 0 {
		t.Errorf("failed %v, loaded %v", failed, s.Loaded())
	}
	if failed := s.Prime("probe"); len(failed) > 0 || !slices.Equal(s.Loaded(), []string{"probe.apply", "probe.observe"}) {
		t.Errorf("failed %v, loaded %v", failed, s.Loaded())
	}
}
