package plugin

// A built-in module with the small runtime frees no memory, so its memory also holds all its
// garbage. The rules in this file let it handle what a module with a garbage collector handles.
// See docs/adr/0222-built-in-modules-have-a-small-runtime.md.
const (
	// garbageFactor multiplies the limit of its memory.
	garbageFactor = 16
	// maxIdleBytes is the size of memory beyond which an instance serves no further call.
	maxIdleBytes = 4 << 20
	// maxActionsInACall limits the garbage of one call of an apply module.
	maxActionsInACall = 50
)

// hasSmallRuntime reports whether the module has the small runtime. The claim of a custom module
// does not count.
func (s *sandbox) hasSmallRuntime() bool { return s.child == nil && s.manifest.smallRuntime }

// maxPages returns the largest size of an instance's memory.
func (s *sandbox) maxPages() uint32 {
	const addressable = 1 << 16
	if s.hasSmallRuntime() {
		return min(s.limits.Pages*garbageFactor, addressable)
	}
	return s.limits.Pages
}

// isWornOut reports whether an instance has too much garbage for another call.
func (s *sandbox) isWornOut(i *instance) bool {
	return s.hasSmallRuntime() && len(i.memory.space) > maxIdleBytes
}

// actionsInACall returns how many of a group's actions the module gets at once.
func (s *sandbox) actionsInACall(all int) int {
	if s.hasSmallRuntime() {
		return maxActionsInACall
	}
	return max(all, 1)
}
