package doctor

import (
	"fmt"
	"os"
	"syscall"
	"testing"

	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/system/initroot"
)

// cpuTimes returns the milliseconds that this process and systemd have used.
func cpuTimes(b *testing.B) (own, systemd float64) {
	var usage syscall.Rusage
	raw, err := os.ReadFile("/proc/1/schedstat")
	if err == nil {
		_, err = fmt.Sscan(string(raw), &systemd)
	}
	if err != nil || syscall.Getrusage(syscall.RUSAGE_SELF, &usage) != nil {
		b.Fatal("the CPU times cannot be read: ", err)
	}
	return float64(usage.Utime.Nano()+usage.Stime.Nano()) / 1e6, systemd / 1e6
}

// BenchmarkVerdict measures what the verdict adds to a local apply with 20 services. The benchmark of the same name in
// tools/tests/hosts runs it.
func BenchmarkVerdict(b *testing.B) {
	if _, err := os.Stat("/run/systemd/system"); err != nil || initroot.Check() != nil || os.Geteuid() != 0 {
		b.Skip("needs systemd")
	}
	m := Machine{Started: map[string]string{}}
	for i := 1; i <= 20; i++ {
		name := fmt.Sprintf("declared-%d.service", i)
		m.Started[name] = "unit:" + name
	}
	own, systemd := cpuTimes(b)
	for b.Loop() {
		before := Units(b.Context(), m)
		if v := verdict.Judge(before, Units(b.Context(), m), verdict.Change{Settling: true}); v.Result != verdict.Good || len(before.Units) < 20 {
			b.Fatal(v)
		}
	}
	ownAfter, systemdAfter := cpuTimes(b)
	b.ReportMetric((ownAfter-own)/float64(b.N), "gyrum-cpu-ms")
	b.ReportMetric((systemdAfter-systemd)/float64(b.N), "systemd-cpu-ms")
}
