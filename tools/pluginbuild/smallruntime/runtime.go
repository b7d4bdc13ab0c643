//go:build ignore

// This file becomes a part of Go's runtime in the built-in modules. Each of its functions replaces
// the one with the same name. A plugin has one goroutine and a short life, so it needs no scheduler,
// no garbage collector and no growing stack, and the linker leaves out what only the originals use.
// See docs/adr/0222-built-in-modules-have-a-small-runtime.md.

package runtime

import "unsafe"

const (
	pluginStackSize = 256 << 10

	wasmPage = 64 << 10
	// The heap grows by this many pages more than it must.
	sparePages = 16
)

var (
	pluginStack [pluginStackSize]byte

	// The memory from heapNext to heapEnd has never been used, so it is zero.
	heapNext uintptr
	heapEnd  uintptr
)

// startPlugin initializes the module. start.s calls it on the only stack.
//
//go:nosplit
func startPlugin() {
	g0.m = &m0
	m0.g0 = &g0

	// A concatenation needs these bounds, because it must copy a string that is on the stack.
	g0.stack.lo = uintptr(unsafe.Pointer(&pluginStack))
	g0.stack.hi = g0.stack.lo + pluginStackSize
	g0.stackguard0 = g0.stack.lo + stackGuard

	heapNext = alignUp(firstmoduledata.end, 8)
	heapEnd = uintptr(currentMemory()) * wasmPage

	sched_yield() // the brakes call this import, so the linker must keep it

	itabsinit()
	doInit(firstmoduledata.inittasks)
}

func activeModules() []*moduledata { return []*moduledata{&firstmoduledata} }

// This removes the runtime's own init functions, which start or test the garbage collector.
func init() {}

// doInit1 runs the init functions of one package. The linker lists each package once.
func doInit1(t *initTask) {
	functions := unsafe.Slice((*uintptr)(add(unsafe.Pointer(t), unsafe.Sizeof(*t))), t.nfns)
	for i := range functions {
		closure := &functions[i]
		(*(*func())(unsafe.Pointer(&closure)))()
	}
}

// mallocgc never frees. The engine discards an instance that has grown.
func mallocgc(size uintptr, typ *_type, needzero bool) unsafe.Pointer {
	size = alignUp(size, 8)
	if size > heapEnd-heapNext {
		growHeap(size/wasmPage + sparePages)
	}

	object := heapNext
	heapNext += size
	return unsafe.Pointer(object)
}

func growHeap(pages uintptr) {
	const mostPages = 1 << 16 // the address space of WebAssembly
	if pages > mostPages || growMemory(int32(pages)) < 0 {
		throw("out of memory")
	}
	heapEnd += pages * wasmPage
}

func persistentalloc(size, align uintptr, sysStat *sysMemStat) unsafe.Pointer {
	return mallocgc(size, nil, true)
}

// Without a garbage collector, a write needs no barrier.

func bulkBarrierPreWrite(dst, src, size uintptr, typ *_type)        {}
func bulkBarrierPreWriteSrcOnly(dst, src, size uintptr, typ *_type) {}
func wbBufFlush()                                                   {}

// These numbers only seed maps, and a plugin must be deterministic anyway.

func rand() uint64          { return 0x9e3779b97f4a7c15 }
func bootstrapRand() uint64 { return rand() }

// The standard library mentions goroutines and channels in code that a plugin does not run.

func newproc(fn *funcval) { throw("a plugin cannot start a goroutine") }

func chansend(c *hchan, ep unsafe.Pointer, block bool, pc uintptr) bool {
	throw("a plugin cannot use a channel")
	return false
}

func chanrecv(c *hchan, ep unsafe.Pointer, block bool) (selected, received bool) {
	throw("a plugin cannot use a channel")
	return false, false
}

// Every failure prints one line and ends the module. Nothing can recover.

func panicCheck1(pc uintptr, msg string) {}
func panicCheck2(msg string)             {}

func newstack()       { throw("stack overflow") }
func badmorestackg0() { throw("stack overflow") }
func sigpanic()       { throw("nil pointer dereference") }
func fatal(s string)  { throw(s) }

// gopanic names the types of its values. A test for the interface error would keep the method Error
// of every type in the module.
func gopanic(e any) {
	switch e := e.(type) {
	case string:
		throw(e)
	case boundsError:
		throw(e.Error())
	case errorString:
		throw(e.Error())
	}
	throw("a value that is not a string")
}

//go:nosplit
func throw(s string) {
	g0.stackguard0 = 0 // the message must appear after a stack overflow too

	writeErrStr("panic: ")
	writeErrStr(s)
	writeErrStr("\n")
	exit(2)
}
