package hosts

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"gyrum.ai/internal/util/seed"
	"gyrum.ai/tools/tests/realhost"
)

const (
	sequencesPerHost = 25
	roundsPerSeed    = 3
	stepsPerRound    = 6
)

// TestSoakSequences mixes manifest edits, manual edits, reloads and restarts, partial applies, kills and undos. After each full apply it asks
// the services what they use. GYRUM_SOAK_SEQUENCES is the number of sequences and GYRUM_SOAK_FIRST the seed of the first, which
// otherwise follows from the seed of the run.
func TestSoakSequences(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	number := func(name, otherwise string) int {
		n, err := strconv.Atoi(cmp.Or(os.Getenv(name), otherwise))
		if err != nil || n < 1 {
			t.Fatalf("%s must be a positive number", name)
		}
		return n
	}
	first := number("GYRUM_SOAK_FIRST", fmt.Sprint((seed.Value()-1)*1000+1))
	end := first + number("GYRUM_SOAK_SEQUENCES", "3")
	for from := first; from < end; from += sequencesPerHost {
		t.Run(fmt.Sprint("from ", from), func(t *testing.T) {
			t.Parallel()
			h := bootServer(t)
			for seed := from; seed < min(end, from+sequencesPerHost); seed++ {
				t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
					t.Logf("repeat with GYRUM_SOAK_FIRST=%d GYRUM_SOAK_SEQUENCES=1", seed)
					q := &sequence{server: server{h.in(t), h.publicKeys}, random: rand.New(rand.NewPCG(uint64(seed), 0)), newest: 1}
					q.run()
				})
			}
		})
	}
}

// sequence is one generated history of a host.
type sequence struct {
	server
	random *rand.Rand
	// By subject: the value in the manifest, the one before it, and the one of the last manual edit.
	declared, previous, manual []int
	newest                     int
}

func (q *sequence) run() {
	q.declared = slices.Repeat([]int{1}, len(subjects))
	q.previous, q.manual = slices.Clone(q.declared), slices.Clone(q.declared)
	q.Shell("systemctl stop nginx nftables environment dropin; systemctl reset-failed; rm -rf /var/lib/gyrum")
	q.declare(q.declared)
	q.applyAndAsk()
	for range roundsPerSeed {
		for range stepsPerRound {
			q.step()
		}
		q.applyAndAsk()
	}
	const activity = `journalctl --sync; journalctl -q -o cat _PID=1 JOB_TYPE=reload UNIT=nginx.service | wc -l
		systemctl show -P InvocationID nginx nftables environment dropin; stat -c %y /srv/table.db`
	if strings.Contains(q.check().drifted(), "warn:") {
		return // without a record, a touch looks like an edit
	}
	before := q.Shell(activity)
	for _, s := range subjects {
		q.Shell("touch -c " + s.path)
	}
	if o := q.apply(); o.code != 0 || q.Shell(activity) != before {
		q.t.Errorf("a touch restarted, reloaded or ran something: %s", o)
	}
}

func (q *sequence) step() {
	switch n := q.random.IntN(14); {
	case n < 3:
		q.forSome(q.editManifest)
		q.declare(q.declared)
	case n < 6:
		// The value is new: a manual edit that is loaded and then manually reverted leaves no more trace than a touch.
		q.forSome(func(i int, s subject) {
			q.newest++
			q.manual[i] = q.newest
			q.t.Logf("edit %s to %d", s.name, q.newest)
			if q.edit(s, q.newest); q.random.IntN(3) > 0 {
				q.byHand(s.load)
			}
		})
	case n < 7:
		q.forSome(func(_ int, s subject) { q.byHand(s.load) })
	case n < 9:
		q.forSome(func(_ int, s subject) {
			if unit, ok := strings.CutPrefix(s.consumer, "systemd_unit:"); ok {
				q.byHand("systemctl reset-failed; systemctl " + []string{"restart", "restart", "reload", "stop"}[q.random.IntN(4)] + " " + unit)
			}
		})
	case n < 11:
		flags := [][]string{{"--only", "file"}, {"--skip", "systemd_unit"}, {"--skip", "file"}}[q.random.IntN(3)]
		q.t.Logf("apply %s: %s", flags, q.apply(flags...).done())
	case n < 13:
		// strace counts per thread, so the exact point of the kill varies between runs of one seed.
		const calls = "fsync,fdatasync,syncfs"
		when := 3 + q.random.IntN(12)
		r := q.Run(append([]string{"strace", "-f", "-qq", "-o", "/dev/null", "-e", "trace=" + calls,
			"-e", fmt.Sprintf("inject=%s:signal=KILL:when=%d", calls, when)}, command("apply", "--auto-confirm")...)...)
		q.t.Logf("apply with a kill at sync %d: exit %d", when, r.Code)
		if r.Code != 0 && r.Code != 128+int(syscall.SIGKILL) {
			q.t.Fatalf("the apply neither converged nor was killed: %s", r)
		}
	default:
		o := q.undo()
		q.t.Logf("undo: exit %d: %s %s", o.code, o.done(), o.result.Stderr)
	}
}

// forSome calls f for a random half of the subjects, so that each apply tests a different history for each of them.
func (q *sequence) forSome(f func(int, subject)) {
	for i, s := range subjects {
		if q.random.IntN(2) == 0 {
			f(i, s)
		}
	}
}

func (q *sequence) editManifest(i int, s subject) {
	q.newest++
	choices := []int{q.newest, q.previous[i], q.manual[i]}
	if s.optional {
		choices = append(choices, 0)
	}
	q.previous[i], q.declared[i] = q.declared[i], choices[q.random.IntN(len(choices))]
	q.t.Logf("declare %s as %d", s.name, q.declared[i])
}

// byHand runs a script that may fail, as the reload of a stopped service does.
func (q *sequence) byHand(script string) { q.t.Logf("%s: exit %d", script, q.Try(script).Code) }

func (q *sequence) applyAndAsk() {
	o := q.apply()
	q.t.Logf("apply: %s", o.done())
	if o.code != 0 {
		q.t.Fatalf("apply does not converge: %s", o)
	}
	for i, s := range subjects {
		// A manual edit that the manifest adopted is the only change about which gyrum may warn that it cannot tell.
		warned := q.manual[i] > 1 && q.declared[i] == q.manual[i] && o.find("file:"+s.path).Result == nil &&
			slices.ContainsFunc(o.last().Items, func(it item) bool { return it.Resource.ID == s.consumer && it.Reason.Code == "freshness-unknown" })
		if warned {
			continue
		}
		if err := q.uses(s, q.declared[i]); err != nil {
			q.t.Errorf("the apply succeeded, but %v", err)
		}
	}
	if q.t.Failed() {
		q.t.FailNow()
	}
}
