package realhost

import "gyrum.ai/internal/util/poll"

// Await waits until a shell script succeeds inside the host, and returns what that run of it printed. The script should test the result that
// the test goes on to assert, not something that usually comes with it.
func (h *Host) Await(condition string) Result {
	h.t.Helper()
	var last Result
	holds := func() bool {
		last = h.Try(condition)
		return last.Code == 0
	}
	if !poll.Until(holds) {
		journal := h.Run("journalctl", "--no-pager", "--lines=40").Stdout
		h.t.Fatalf("this never holds in the host: %s\n%s\n%s", condition, last, journal)
	}
	return last
}
