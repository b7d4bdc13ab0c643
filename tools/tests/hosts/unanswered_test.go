package hosts

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// In a mount namespace, systemd's sockets are replaced by one that accepts connections and never answers.
func TestDoctorSaysUnknownIfSystemdDoesNotAnswer(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	m := boot(t)
	m.resources("")
	m.Shell(`systemd-run --wait -u crashed false || true
		systemd-run -u silent perl -MIO::Socket::UNIX -e 'my $$s = IO::Socket::UNIX->new(Local => "/run/silent", Listen => 99); sleep'`)
	m.await("test -S /run/silent")
	m.mentionsAll(m.Run(command("doctor")...).Stdout, "crashed.service has failed")
	const silence = `for s in /run/systemd/private /run/dbus/system_bus_socket; do test ! -e $s || mount --bind /run/silent $s; done; exec "$@"`
	r := m.Run(append([]string{"unshare", "-m", "sh", "-ec", silence, "sh"}, command("doctor")...)...)
	if r.Code != 1 || !strings.Contains(r.Stdout, "it is unknown whether units have failed") || strings.Contains(r.Stdout, "everything works") {
		t.Errorf("doctor: %s", r)
	}
}

// BenchmarkVerdict runs the benchmark of package doctor on a real host. The verdict may cost a local apply 50 ms of CPU time.
func BenchmarkVerdict(b *testing.B) {
	m := boot(b)
	build := exec.Command("go", "test", "-vet=off", "-c", "-o", filepath.Join(m.catalog, "doctor.test"), "./engine/doctor")
	build.Dir, build.Env = repository(), append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		b.Fatalf("%v: %s", err, out)
	}
	m.Shell("for i in $(seq 20); do systemd-run -q -u declared-$i sleep infinity; done")
	words, total := strings.Fields(m.Shell("/c/doctor.test -test.run=^$ -test.bench=Verdict -test.benchtime=50x")), 0.0
	for i, unit := range words {
		if strings.HasSuffix(unit, "-cpu-ms") {
			ms, _ := strconv.ParseFloat(words[i-1], 64)
			b.ReportMetric(ms, unit)
			total += ms
		}
	}
	if total == 0 || total > 50 {
		b.Errorf("the verdict takes %.1f ms of CPU time: %s", total, words)
	}
}
