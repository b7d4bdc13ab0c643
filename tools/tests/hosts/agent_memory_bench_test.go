package hosts

import (
	"fmt"
	"strconv"
	"testing"
)

// BenchmarkMemoryOverManyChecks reports the agent's memory during 1,000 checks, each after a change.
// Every second one finds a new content, so no cached result can answer it.
func BenchmarkMemoryOverManyChecks(b *testing.B) {
	o := bootAgent(b)
	report := func(field, unit string) {
		status := "/proc/$(systemctl show -P MainPID gyrum-agent)/status"
		kib, err := strconv.ParseFloat(o.Shell("awk '/"+field+"/ { print $2 }' "+status), 64)
		if err != nil {
			b.Fatal(err)
		}
		b.ReportMetric(kib/1024, unit)
	}

	for b.Loop() {
		for checks := 2; checks <= 1000; checks += 2 {
			o.expect("file:/srv/m/7", true, o.write("7", fmt.Sprint(checks)))
			o.expect("file:/srv/m/7", false, o.write("7", "x"))
			if checks == 100 {
				report("VmRSS", "MiB-after-100")
			}
		}
	}
	report("VmRSS", "MiB-after-1000")
	report("VmHWM", "MiB-peak")
}
