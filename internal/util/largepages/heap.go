// Package largepages spares the program page faults. The first write to each page of 4 KiB costs
// several times as much as its share of a huge page.
package largepages

import "runtime"

// GrowHeap adds free space to Go's heap, for which it prefers huge pages. The space takes no memory
// until it is used. GrowHeap collects the garbage, so it is cheap only while the heap is small.
func GrowHeap(bytes int) {
	Prefer(make([]byte, bytes))
	runtime.GC()
}
