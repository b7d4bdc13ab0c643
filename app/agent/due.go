package agent

import "sync"

// Due is what the agent has to look at next. Everything that can see a change adds to it, from any goroutine. However many changes there
// are, it is never larger than the number of resources.
type Due struct {
	mu   sync.Mutex
	work work
	wake chan struct{} // has a value while something is due
}

// work is what is due at a moment.
type work struct {
	ids map[string]bool
	// why is the reason to begin again with everything; empty if only the ids are due.
	why string
}

func newDue() *Due { return &Due{work: work{ids: map[string]bool{}}, wake: make(chan struct{}, 1)} }

// Resource says that the state of a resource may have changed.
func (d *Due) Resource(id string) { d.add(id, "") }

// Host says that something may have changed that has no path, such as a unit.
func (d *Due) Host() { d.add("", "") }

// Everything says that anything may have changed, or that changes may have been missed, and why.
func (d *Due) Everything(why string) { d.add("", why) }

func (d *Due) add(id, why string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if id != "" {
		d.work.ids[id] = true
	}
	if d.work.why == "" {
		d.work.why = why
	}
	select {
	case d.wake <- struct{}{}:
	default:
	}
}

// take returns what is due, and begins a new set.
func (d *Due) take() work {
	d.mu.Lock()
	defer d.mu.Unlock()
	select {
	case <-d.wake:
	default:
	}
	due := d.work
	d.work = work{ids: map[string]bool{}}
	return due
}
