package plugin

import (
	"fmt"
	"time"
)

// Limits restrict the resources that a plugin may use. They are part of a trace's key.
type Limits struct {
	// Time is how long an observe module may compute for its type in one run. The module gets this time once for each
	// Batch of resources, also for a last batch that is not full. Repeated calls after a failure count too. An apply
	// module gets this time for each action. Time on the host's side of a capability, such as a package installation,
	// does not count.
	Time time.Duration
	// Load is how long a separate process may take to start and to compile its module. It applies only to modules that
	// are not part of the program.
	Load time.Duration
	// Pages is the largest size of a guest's memory, in units of 64 KiB.
	Pages uint32
	// Batch is the largest number of resources in one call. Longer lists are split.
	Batch int
	// Calls is the number of capability calls for each resource, as an average over the batch.
	Calls int
	// Bytes is the number of bytes that may cross the interface for each resource, in both directions together, as an
	// average over the batch.
	Bytes int64
	// Message is the largest size of one request or reply of a capability, in bytes.
	Message int
	// Log is how much of a guest's output is kept for error messages, in bytes.
	Log int
}

// DefaultLimits returns limits that a correct plugin does not reach. A type needs a few capability calls and a few
// hundred bytes for each resource, and a batch takes a few tenths of a second.
func DefaultLimits() Limits {
	return Limits{
		Time:    30 * time.Second,
		Load:    time.Minute,
		Pages:   1024,
		Batch:   1000,
		Calls:   64,
		Bytes:   1 << 20,
		Message: 1 << 20,
		Log:     1 << 10,
	}
}

// The first call for a batch may use half of the type's time. The rest is for the calls with single resources after a
// failure, each of which may use a tenth of the type's time. So a record on which the plugin loops does not hide the
// results of the others, and a plugin that always loops cannot use more than the type's time.
func (l Limits) batchTime() time.Duration  { return l.Time / 2 }
func (l Limits) singleTime() time.Duration { return l.Time / 10 }

// interpretedTime is how long an interpreted call may take before its module is compiled after all.
func (l Limits) interpretedTime() time.Duration { return l.Time / 30 }

// Every call may use this much in addition, so that a batch with a single resource has enough.
const (
	basisCalls = 32
	basisBytes = 1 << 20
)

// budget is what remains of the capability calls and bytes that one call may use.
type budget struct {
	Calls   int
	Bytes   int64
	Message int
}

func (l Limits) budget(resources int) *budget {
	return &budget{
		Calls:   basisCalls + l.Calls*resources,
		Bytes:   basisBytes + l.Bytes*int64(resources),
		Message: l.Message,
	}
}

// entryBytes is the size of the shortest entry of a list in JSON, with its comma.
const entryBytes = len(`"a",`)

// growWith allows one more call for each entry that a request of this size can list, so that a
// plugin can ask about every entry of a declaration.
func (b *budget) growWith(request []byte) *budget {
	b.Calls += len(request) / entryBytes
	return b
}

// call subtracts one capability call and its request from the budget. It returns an error if the budget is exceeded.
func (b *budget) call(request int) error {
	if b.Calls--; b.Calls < 0 {
		return fmt.Errorf("it made more capability calls than its budget allows")
	}
	if request > b.Message {
		return fmt.Errorf("its request has %d bytes; at most %d are allowed", request, b.Message)
	}
	return b.move(request)
}

// move subtracts n bytes that cross the interface from the budget. It returns an error if the budget is exceeded.
func (b *budget) move(n int) error {
	if b.Bytes -= int64(n); b.Bytes < 0 {
		return fmt.Errorf("it moved more bytes than its budget allows")
	}
	return nil
}
