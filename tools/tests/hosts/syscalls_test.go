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
	for _, c := range []struct {
		name               string
		directories        int
		maxOpens, maxCalls int
	}{
		{"one new directory", 1, 3 * files, 38 * files},
		{"many new directories", 50, 5 * files, 48 * files},
	} {
		t.Run(c.name, func(t *testing.T) {
			m := boot(t)
			var list strings.Builder
			for i := range c.directories {
				fmt.Fprintf(&list, "- {type: directory, path: /etc/d%d}\n", i)
			}
			for i := range files {
				fmt.Fprintf(&list, "- {type: file, path: /etc/d%d/%d.conf, content: \"%[2]d\"}\n", i%c.directories, i)
			}
			m.resources(list.String())
			strace := []string{"strace", "-f", "-o", "/run/trace", "-e", "trace=!" + schedulerCalls, "-e", "signal=none"}
			r := m.Run(append(strace, command("apply", "--auto-confirm")...)...)
			if r.Code != 0 {
				t.Fatalf("apply: %s", r)
			}
			m.Shell(fmt.Sprintf(`test "$(cat /etc/d*/[0-9]*.conf | wc -c)" = %d`, 10+2*90+3*900))

			all := calls(m.Shell("cat /run/trace"))
			opens := 0
			for _, made := range all {
				if strings.HasPrefix(made.name, "open") {
					opens++
				}
			}
			t.Logf("%d system calls, of which %d open something", len(all), opens)
			if opens < 2*files || opens > c.maxOpens {
				t.Errorf("%d opens for %d files; want between %d and %d", opens, files, 2*files, c.maxOpens)
			}
			if len(all) > c.maxCalls {
				t.Errorf("%d system calls for %d files; want at most %d", len(all), files, c.maxCalls)
			}
		})
	}
}
