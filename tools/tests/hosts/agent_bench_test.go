package hosts

import (
	"slices"
	"strconv"
	"testing"
	"time"
)

// BenchmarkAgent reports what an idle agent costs, and the median time until the status shows a change.
func BenchmarkAgent(b *testing.B) {
	o := bootAgent(b)
	time.Sleep(5 * time.Second) // the first check finishes
	share := o.cpuShare(10 * time.Second)
	kib, err := strconv.ParseFloat(o.Shell("awk '/VmRSS/ { print $2 }' /proc/$(systemctl show -P MainPID gyrum-agent)/status"), 64)
	if err != nil {
		b.Fatal(err)
	}
	latencies := map[string][]time.Duration{}
	for b.Loop() {
		latencies["file-ms"] = append(latencies["file-ms"], changeFiles(o)...)
		latencies["unit-ms"] = append(latencies["unit-ms"], changeUnits(o)...)
		latencies["package-ms"] = append(latencies["package-ms"], changePackages(o)...)
		latencies["lost-event-ms"] = append(latencies["lost-event-ms"], losses(o)...)
	}
	for unit, times := range latencies {
		slices.Sort(times)
		b.ReportMetric(float64(times[len(times)/2].Milliseconds()), unit)
	}
	b.ReportMetric(100*share, "idle-cpu-%")
	b.ReportMetric(kib/1024, "idle-MiB")
}
