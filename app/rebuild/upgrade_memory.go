package rebuild

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"gyrum.ai/app/rehearse"
	"gyrum.ai/app/rehearse/hostscan"
)

const (
	// bootMemory is for systemd, apt and gyrum in the copy.
	bootMemory = 400 << 20
	// minReserve is the least memory that stays available to the live services.
	minReserve = 128 << 20
)

// Memory is the estimate of a rehearsal for another release, in bytes.
type Memory struct {
	Needed int64 `json:"needed"`
	// Limit is what the copy may use. The kernel ends the copy, and no live service, if it needs more.
	Limit int64 `json:"limit"`
}

// fit returns an error if the copy would not fit.
func (m Memory) fit() error {
	if m.Needed <= m.Limit {
		return nil
	}
	return fmt.Errorf("the rehearsal needs about %s of memory, and this machine can spare only %s; rehearse on a larger clone of the host, or on another machine with --fresh",
		hostscan.ByteSize(m.Needed), hostscan.ByteSize(max(m.Limit, 0)))
}

// estimateMemory assumes that every package is downloaded and replaced, and that every service runs a second time. Unless like is set,
// the system does not resemble this machine, and only the limit says much.
func estimateMemory(like bool) (Memory, error) {
	info, err := os.ReadFile("/proc/meminfo")
	if err != nil {
		return Memory{}, err
	}
	available := numberAfter(string(info), "MemAvailable:") << 10
	if available == 0 {
		return Memory{}, errors.New("/proc/meminfo does not say how much memory is available")
	}
	if limit := numberAfter("max "+hostscan.ReadText("/sys/fs/cgroup/memory.max"), "max"); limit > 0 { // this machine is a container
		available = min(available, limit-numberAfter(hostscan.ReadText("/sys/fs/cgroup/memory.stat"), "anon"))
	}
	m := Memory{Needed: bootMemory, Limit: available - max(minReserve, available/10)}
	if like {
		packages, err := upgradedSize()
		if err != nil {
			return Memory{}, err
		}
		services := numberAfter(hostscan.ReadText("/sys/fs/cgroup/system.slice/memory.stat"), "anon")
		m.Needed += packages*3/2 + services + openForWriting()
	}
	return m, nil
}

// numberAfter returns the number in the line that begins with a word, or 0.
func numberAfter(text, word string) int64 {
	for line := range strings.Lines(text) {
		if fields := strings.Fields(line); len(fields) > 1 && fields[0] == word {
			n, _ := strconv.ParseInt(fields[1], 10, 64) // a word such as max counts as no number
			return n
		}
	}
	return 0
}

// upgradedSize returns the size of this machine's packages, except for those that the copy does not upgrade.
func upgradedSize() (total int64, err error) {
	installed, err := rehearse.Packages().Installed()
	for _, p := range installed {
		if !bootPackage().MatchString(p.Name) {
			total += p.Size
		}
	}
	return total, err
}

// openForWriting returns the size of the files in /var/lib and /srv that processes have open for writing, such as those of a database.
// An overlay copies such a file into memory when the same service opens it there.
func openForWriting() (total int64) {
	descriptors, _ := filepath.Glob("/proc/[0-9]*/fd/*") // the pattern is well-formed
	seen := map[string]bool{}
	for _, descriptor := range descriptors {
		link, err := os.Lstat(descriptor)
		if err != nil || link.Mode()&0o200 == 0 {
			continue
		}
		name, _ := os.Readlink(descriptor) // the process may have ended
		isData := strings.HasPrefix(name, "/var/lib/") || strings.HasPrefix(name, "/srv/")
		if !isData || seen[name] {
			continue
		}
		seen[name] = true
		if info, err := os.Stat(name); err == nil && info.Mode().IsRegular() {
			total += info.Size()
		}
	}
	return total
}
