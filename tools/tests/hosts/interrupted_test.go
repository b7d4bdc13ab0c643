package hosts

import (
	"fmt"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"gyrum.ai/internal/util/seed"
	"gyrum.ai/tools/tests/realhost"
)

// untilReleased keeps a declared command running until the test creates /run/release.
const untilReleased = "until test -e /run/release; do sleep 0.1; done"

// TestKilledAppliesLeaveWholeFiles kills many applies at random moments. Each file must have the whole old or the
// whole new content, no temporary file may stay, and the next apply must converge.
func TestKilledAppliesLeaveWholeFiles(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := boot(t)
	const size = 900 << 10
	versions := []string{strings.Repeat("a", size), strings.Repeat("b", size)}
	random := seed.Rand(t)
	declare := func(version int) {
		m.put("host-roles/t/files/big", versions[version])
		m.resources("- {type: directory, path: /etc/big.d}\n- {type: file, path: /etc/big.d/one.conf, source: big}\n- {type: file, path: /etc/big.d/two.conf, source: big}")
	}
	declare(1)
	m.converge()
	declare(0)
	begun := time.Now()
	m.apply()
	whole := time.Since(begun)
	cut := 0
	for i := range 40 {
		declare((i + 1) % 2)
		p := m.Start(command("apply", "--auto-confirm")...)
		time.Sleep(time.Duration(random.Int64N(int64(whole))))
		p.Signal(syscall.SIGKILL)
		if p.Wait().Code != 0 {
			cut++
		} else {
			whole = whole * 3 / 4 // the machine was busier when it was measured
		}
		for _, name := range []string{"one", "two"} {
			content := m.Shell("head -c 1 /etc/big.d/" + name + ".conf; tr -d ab </etc/big.d/" + name + ".conf | wc -c; stat -c %s /etc/big.d/" + name + ".conf; grep -c ab /etc/big.d/" + name + ".conf || true")
			if want := fmt.Sprintf("0\n%d\n0", size); content != "a"+want && content != "b"+want {
				t.Fatalf("after %d kills %s.conf is %q", i+1, name, content)
			}
		}
		// Daemons read every .conf file in such a folder. A half-written file must not have that ending.
		for name := range strings.FieldsSeq(m.Shell("ls -A /etc/big.d")) {
			if strings.HasSuffix(name, ".conf") && name != "one.conf" && name != "two.conf" {
				t.Fatalf("a daemon would read %s", name)
			}
		}
	}
	if cut < 10 {
		t.Errorf("only %d of 40 applies were killed in time", cut)
	}
	m.converge()
	if got := m.Shell("ls -A /etc/big.d"); got != "one.conf\ntwo.conf" {
		t.Errorf("left behind: %s", got)
	}
}

// TestInterruptedActionIsReported checks that the next run reports an action that was interrupted, and the run after
// that does not.
func TestInterruptedActionIsReported(t *testing.T) {
	t.Parallel()
	m := boot(t)
	m.resources(`
		- {type: command, id: "command:slow", run: "touch /run/begun; sleep infinity", creates: /var/slow, timeout: "10m"}
		- {type: file, path: /etc/after, content: x}
	`)
	p := m.Start(command("apply", "--auto-confirm")...)
	m.await("test -e /run/begun")
	p.Signal(syscall.SIGKILL)
	p.Wait()
	m.resources("- {type: file, path: /etc/after, content: x}")
	o := m.apply()
	found := false
	for _, r := range o.reports {
		for _, i := range r.Interrupted {
			found = found || i.Resource == "command:slow"
		}
	}
	if o.code != 0 || !found {
		t.Errorf("apply after the kill: %s", o)
	}
	if o := m.apply(); strings.Contains(o.result.Stdout, "command:slow") {
		t.Errorf("the interrupted action is reported again: %s", o)
	}
}

// TestOneApplyAtATime checks that a second apply ends at once and names the first one, that a check can run beside an
// apply, and that a lock does not survive its process.
func TestOneApplyAtATime(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := boot(t)
	// The command ends when the test releases it, so a second apply that waited for the lock would never exit.
	slow := func(n int) string {
		return fmt.Sprintf(`- {type: command, id: "command:slow", run: "touch /run/begun%d; %s; touch /var/slow%[1]d", creates: /var/slow%[1]d}`, n, untilReleased)
	}

	m.resources(slow(1))
	p := m.Start(command("apply", "--auto-confirm")...)
	m.await("test -e /run/begun1")
	second := m.Run(command("apply", "--auto-confirm")...)
	if second.Code != 4 {
		t.Errorf("second apply: %s", second)
	}
	if holder := m.Shell("pgrep -x gyrum | head -1"); !strings.Contains(second.Stderr, holder) {
		t.Errorf("the first apply is process %s, and the message is %s", holder, second.Stderr)
	}
	if o := m.check(); o.code != 2 {
		t.Errorf("check beside an apply: %s", o)
	}
	if said := m.Shell("gyrum pause --for 1h --reason lunch 2>&1; gyrum pause --end"); !strings.Contains(said, "still runs") {
		t.Errorf("a pause hides the apply that runs: %s", said)
	}
	m.Shell("touch /run/release")
	if r := p.Wait(); r.Code != 0 {
		t.Errorf("first apply: %s", r)
	}

	t.Run("two at the very same time", func(t *testing.T) {
		m := m.in(t)
		for i := range 20 {
			m.Shell("rm -f /var/slow* /run/begun*")
			m.resources(fmt.Sprintf("- {type: command, id: \"command:count\", run: \"echo x >>/var/count%d; sleep 0.3; touch /var/slow%d\", creates: /var/slow%d}", i, i, i))
			var wait sync.WaitGroup
			results := make([]realhost.Result, 2)
			for j := range results {
				wait.Go(func() { results[j] = m.Run(command("apply", "--auto-confirm")...) })
			}
			wait.Wait()
			if got := m.Shell(fmt.Sprintf("cat /var/count%d", i)); got != "x" {
				t.Errorf("the command ran twice\n%s\n%s", results[0], results[1])
			}
			for _, r := range results {
				if r.Code != 0 && r.Code != 4 {
					t.Errorf("apply: %s", r)
				}
			}
		}
	})

	t.Run("a killed holder", func(t *testing.T) {
		m := m.in(t)
		m.resources(slow(50))
		m.Shell("rm /run/release")
		p := m.Start(command("apply", "--auto-confirm")...)
		m.await("test -e /run/begun50")
		p.Signal(syscall.SIGKILL)
		p.Wait()

		// The lock is free, but the command has survived, and must not run twice.
		m.Shell("rm /run/begun50")
		expectReport(t, "an apply beside the command", m.apply(), 1, "still runs from an interrupted apply")
		m.Shell("test ! -e /run/begun50; touch /run/release")
		m.await("test -e /var/slow50 && ! pgrep -f 'begun5[0]'")
		m.resources(slow(51))
		m.converge()
	})

	t.Run("a lock file that somebody removed", func(t *testing.T) {
		m := m.in(t)
		m.resources(slow(55))
		m.Shell("rm /run/release")
		p := m.Start(command("apply", "--auto-confirm")...)
		m.await("test -e /run/begun55")
		m.Shell("rm /var/lib/gyrum/lock")
		if r := m.Run(command("apply", "--auto-confirm")...); r.Code != 4 || !strings.Contains(r.Stderr, "was removed") {
			t.Errorf("second apply: %s", r)
		}
		m.Shell("touch /run/release")
		if r := p.Wait(); r.Code != 0 {
			t.Errorf("first apply: %s", r)
		}
		m.converge()
	})

	t.Run("Ctrl-C is an answer", func(t *testing.T) {
		m := m.in(t)
		m.resources(slow(57))
		screen := m.Shell(`mkfifo /run/keys; script -qfec "exec gyrum apply --catalog /c --host t" /run/screen </run/keys >/dev/null & exec 3>/run/keys
			until grep -q "Type yes" /run/screen; do sleep .1; done; printf '\003' >&3; wait; cat /run/screen; rm /run/keys /run/screen`)
		if !strings.Contains(screen, "the plan was not confirmed") || !strings.Contains(screen, `COMMAND_EXIT_CODE="3"`) {
			t.Errorf("an apply ignores Ctrl-C: %s", screen)
		}
	})

	t.Run("a pause that begins before the answer", func(t *testing.T) {
		m := m.in(t)
		m.resources(slow(58))
		screen := m.Shell(`mkfifo /run/keys; script -qfec "gyrum apply --catalog /c --host t" /run/screen </run/keys >/dev/null & exec 3>/run/keys
			until grep -q "Type yes" /run/screen; do sleep .1; done; gyrum pause --for 1h --reason lunch; echo yes >&3; wait; gyrum pause --end; cat /run/screen`)
		if !strings.Contains(screen, "until") || !strings.Contains(screen, "lunch") || !strings.Contains(screen, `COMMAND_EXIT_CODE="3"`) {
			t.Errorf("an apply ignores the pause: %s", screen)
		}
	})

	t.Run("a lock file of another age", func(t *testing.T) {
		m := m.in(t)
		// Process 1 exists, but it is not an apply.
		m.Shell(`for f in $(find /var/lib/gyrum -name '*lock*'); do echo 1 >$f; done`)
		m.resources(slow(60))
		if o := m.apply(); o.code != 0 {
			t.Errorf("apply: %s", o)
		}
	})
}

// TestSignalFinishesTheActionInHand checks that after a signal the running action ends normally and the remaining
// items are recorded as skipped.
func TestSignalFinishesTheActionInHand(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := boot(t)
	m.resources(`
		- {type: command, id: "command:slow", run: "touch /run/begun; ` + untilReleased + `; touch /var/slow", creates: /var/slow}
		- {type: file, path: /etc/after, content: x}
	`)
	for _, sig := range []syscall.Signal{syscall.SIGTERM, syscall.SIGINT} {
		m.Shell("rm -f /run/begun /run/release /var/slow")
		p := m.Start(command("apply", "--auto-confirm", "-o", "json")...)
		m.await("test -e /run/begun")
		p.Signal(sig)
		m.Shell("touch /run/release")
		o := m.read(p.Wait())
		if o.code != 1 || o.find("file:/etc/after").status() != "skipped" || o.find("command:slow").status() != "applied" {
			t.Errorf("%v: %s", sig, o)
		}
		if r := m.Run("test", "-e", "/var/slow"); r.Code != 0 {
			t.Error("the action in hand did not finish")
		}
	}
	m.converge()
}

// TestStateThatCannotBeWrittenStopsApplyFirst checks that no action begins when its intent cannot be written to disk.
func TestStateThatCannotBeWrittenStopsApplyFirst(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := boot(t)
	m.resources("- {type: file, path: /etc/made, content: x}")
	m.Shell("mkdir -p /var/lib/gyrum; chmod 700 /var/lib/gyrum; mount -t tmpfs -o size=4k,mode=700 none /var/lib/gyrum; head -c 8192 /dev/zero >/var/lib/gyrum/filler || true")
	if o := m.apply(); o.code != 1 {
		t.Errorf("apply with a full disk: %s", o)
	}
	m.Shell("umount /var/lib/gyrum; mount -t tmpfs -o ro,mode=700 none /var/lib/gyrum")
	if o := m.apply(); o.code != 1 {
		t.Errorf("apply with a read-only state folder: %s", o)
	}
	if r := m.Run("test", "-e", "/etc/made"); r.Code == 0 {
		t.Error("an action was executed")
	}
}
