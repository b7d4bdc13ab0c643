package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// meter measures what a site's services do for a command: systemd, sshd with its sessions, the hub and
// the agent. The command itself enters its machine from outside, so it is not in that machine's cgroup.
type meter struct {
	site   *site
	before figure
	err    error
	done   chan struct{}
	peak   chan int64
}

// samplingPeriod is how often the memory is read. The kernel keeps each process's peak until it ends.
const samplingPeriod = 40 * time.Millisecond

// startMeter starts a measurement. Only that of a remote command includes the services' memory.
func startMeter(s *site, isRemote bool) *meter {
	m := &meter{site: s, done: make(chan struct{}), peak: make(chan int64)}
	if isRemote {
		for _, process := range s.processes() {
			_ = os.WriteFile(process+"/clear_refs", []byte("5"), 0) // resets the peak, unless the process has ended
		}
	}
	m.before, m.err = s.counters()

	go func() {
		var peak int64
		for {
			select {
			case <-m.done:
				m.peak <- peak
				return
			case <-time.After(samplingPeriod):
				if isRemote {
					peak = max(peak, s.largestProcess())
				}
			}
		}
	}()
	return m
}

func (m *meter) stop() (figure, error) {
	after, err := m.site.counters()
	close(m.done)

	used := figure{Computing: after.Computing - m.before.Computing, Sent: after.Sent - m.before.Sent, Peak: <-m.peak}
	return used, errors.Join(m.err, err)
}

// counters returns the CPU time of both machines, and the bytes that the desk has sent, since their boot.
func (s *site) counters() (figure, error) {
	var errs []error
	read := func(path, label string) int64 {
		n, err := numberIn(path, label)
		errs = append(errs, err)
		return n
	}

	const cpu, interfaces = "/sys/fs/cgroup/cpu.stat", "/sys/class/net/"
	microseconds := read(s.desk.Root()+cpu, "usage_usec") + read(s.host.Root()+cpu, "usage_usec")
	toHost := read(s.desk.Root()+interfaces+"eth0/statistics/tx_bytes", "")
	withHub := read(s.desk.Root()+interfaces+"lo/statistics/tx_bytes", "")

	used := figure{Computing: time.Duration(microseconds) * time.Microsecond, Sent: toHost + withHub}
	return used, errors.Join(errs...)
}

// awaitQuiet waits for up to half a minute until the services have finished their earlier work, such as a check.
func (s *site) awaitQuiet() {
	const period, idle = 100 * time.Millisecond, 3 * time.Millisecond
	for range 300 {
		before, _ := s.counters() // the measurement gets the same error
		time.Sleep(period)
		if after, _ := s.counters(); after.Computing-before.Computing < idle {
			return
		}
	}
}

// processes returns the directories of both machines' processes.
func (s *site) processes() []string {
	onDesk, _ := filepath.Glob(s.desk.Root() + "/proc/[0-9]*") // only a wrong pattern is an error
	onHost, _ := filepath.Glob(s.host.Root() + "/proc/[0-9]*")
	return append(onDesk, onHost...)
}

// largestProcess returns the highest peak of a running process, in bytes.
func (s *site) largestProcess() (peak int64) {
	for _, process := range s.processes() {
		if kilobytes, err := numberIn(process+"/status", "VmHWM:"); err == nil {
			peak = max(peak, kilobytes<<10)
		}
	}
	return peak
}

// numberIn returns the number that follows a label in a file.
func numberIn(path, label string) (n int64, err error) {
	raw, err := os.ReadFile(path)
	if err != nil {
		return 0, err
	}

	_, rest, _ := strings.Cut(string(raw), label)
	if _, err := fmt.Sscan(rest, &n); err != nil {
		return 0, fmt.Errorf("%s: %w", path, err)
	}
	return n, nil
}
