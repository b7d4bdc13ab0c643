package process

import (
	"fmt"
	"os"
	"strings"

	"gyrum.ai/internal/util/canonical"
)

// A command has a session of its own, so it outlives a gyrum that is killed. While it runs, a file
// names its process. No process outlives a boot, and neither does this directory.
const pidDir = "/run"

func pidFile(key string) string {
	digest := strings.TrimPrefix(canonical.Digest([]byte(key)), "sha256:")
	return pidDir + "/gyrum-command-" + digest + ".pid"
}

// notePID returns a function that records the process of a command. Only root can write that file,
// and a command must run even if it cannot be written.
func notePID(key string) func(pid int) {
	return func(pid int) {
		_ = os.WriteFile(pidFile(key), fmt.Appendln(nil, pid, startOf(pid)), 0o600)
	}
}

// Survivor returns the process of a command with this host.CommandSpec.Key that still
// runs, or zero.
func (Commands) Survivor(key string) (pid int) {
	record, _ := os.ReadFile(pidFile(key)) // there is usually none
	var start string
	_, err := fmt.Sscan(string(record), &pid, &start)
	if err != nil || start != startOf(pid) {
		return 0
	}
	return pid
}

// startOf returns the start time of a process as proc_pid_stat(5) has it, or "" if it has ended.
func startOf(pid int) string {
	const stateField, startField = 0, 19 // after the program's name

	stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	fields := strings.Fields(string(stat[strings.LastIndexByte(string(stat), ')')+1:]))
	if len(fields) <= startField || fields[stateField] == "Z" {
		return ""
	}
	return fields[startField]
}
