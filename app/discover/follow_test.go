package discover

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"
)

func TestDataIsNotReadToDecideOnItsAdoption(t *testing.T) {
	root := t.TempDir()
	if err := os.WriteFile(filepath.Join(root, "orders.dat"), make([]byte, maxAdopted), 0o644); err != nil {
		t.Fatal(err)
	}
	p := (&Machine{host: Host{Root: root}}).newProposal(Declared{})
	p.adoptable("/missing", true) // it compiles the expressions

	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f := p.adoptable("/orders.dat", true)
	runtime.ReadMemStats(&after)

	if allocated := after.TotalAlloc - before.TotalAlloc; f != nil || allocated >= maxAdopted {
		t.Errorf("adoptable: %t, with %d bytes allocated", f != nil, allocated)
	}
}
