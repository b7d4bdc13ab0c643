package hosts

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// schedulerCalls are those of Go's runtime. Their number depends on the load.
const schedulerCalls = "nanosleep,futex,sched_yield,epoll_pwait,tgkill,getpid,rt_sigreturn"

// TestAFirstApplyOpensEachFileTwice counts system calls, which unlike times do not depend on the load. A file is opened to write it and
// to verify it. The remaining opens are for its directory and for gyrum's own files.
func TestAFirstApplyOpensEachFileTwice(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	const files = 1000
	_, fixedOpens := countCallsOfApply(t, 1, 1)

	for _, c := range []struct {
		name               string
		directories        int
		maxOpens, maxCalls int // maxOpens is without those of every apply
	}{
		{"one new directory", 1, 2*files + 300, 38 * files},
		{"many new directories", 50, 4*files + 300, 48 * files},
	} {
		t.Run(c.name, func(t *testing.T) {
			all, opens := countCallsOfApply(t, c.directories, files)
			t.Logf("%d system calls, of which %d open something; %d do for one file", all, opens, fixedOpens)
			if limit := fixedOpens + c.maxOpens; opens < 2*files || opens > limit {
				t.Errorf("%d opens for %d files; want between %d and %d", opens, files, 2*files, limit)
			}
			if all > c.maxCalls {
				t.Errorf("%d system calls for %d files; want at most %d", all, files, c.maxCalls)
			}
		})
	}
}

// countCallsOfApply creates files on a new host, and counts the system calls.
func countCallsOfApply(t *testing.T, directories, files int) (all, opens int) {
	m := boot(t)
	var list strings.Builder
	for i := range directories {
		fmt.Fprintf(&list, "- {type: directory, path: /etc/d%d}\n", i)
	}
	size := 0
	for i := range files {
		fmt.Fprintf(&list, "- {type: file, path: /etc/d%d/%d.conf, content: \"%[2]d\"}\n", i%directories, i)
		size += len(fmt.Sprint(i))
	}
	m.resources(list.String())

	strace := []string{"strace", "-f", "-o", "/run/trace", "-e", "trace=!" + schedulerCalls, "-e", "signal=none"}
	r := m.Run(append(strace, command("apply", "--auto-confirm")...)...)
	if r.Code != 0 {
		t.Fatalf("apply: %s", r)
	}
	m.Shell(fmt.Sprintf(`test "$(cat /etc/d*/[0-9]*.conf | wc -c)" = %d`, size))

	made := calls(m.Shell("cat /run/trace"))
	for _, call := range made {
		if strings.HasPrefix(call.name, "open") {
			opens++
		}
	}
	return len(made), opens
}
