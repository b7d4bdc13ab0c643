package account

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// HeldGroups returns the supplementary gids of a user's running processes. The value of a gid reports whether a login session has it.
func (a *Accounts) HeldGroups(uid uint32) map[uint32]bool {
	held := map[uint32]bool{}
	for process, gids := range a.ProcessGroups(uid) {
		cgroup, _ := os.ReadFile(process + "/cgroup")
		session := strings.Contains(string(cgroup), ":/user.slice/")
		for _, gid := range gids {
			held[gid] = held[gid] || session
		}
	}
	return held
}

// ProcessGroups returns the supplementary gids of a user's processes, by their directories in /proc.
// Of the processes of one control group that have the same gids, it returns one.
func (a *Accounts) ProcessGroups(uid uint32) map[string][]uint32 {
	if a.Processes == nil || uid == 0 { // root's processes choose their groups
		return nil
	}
	a.mu.Lock()
	if a.pids == nil {
		a.pids = pidsByUser()
	}
	pids := a.pids[uid]
	a.mu.Unlock()

	groups := map[string][]uint32{}
	seen := map[string]bool{}
	for _, pid := range pids {
		status, _ := os.ReadFile("/proc/" + pid + "/status") // it may have ended
		gids := statusIDs(string(status), "Groups")
		// A set-user-ID program has the groups of its caller.
		if len(gids) == 0 || slices.ContainsFunc(statusIDs(string(status), "Uid"), func(id uint32) bool { return id != uid }) {
			continue
		}

		cgroup, _ := os.ReadFile("/proc/" + pid + "/cgroup")
		key := fmt.Sprint(string(cgroup), gids)
		if !seen[key] && sharesRoot(pid) {
			seen[key] = true
			groups["/proc/"+pid] = gids
		}
	}
	return groups
}

// pidsByUser lists the processes by their effective uid.
func pidsByUser() map[uint32][]string {
	pids := map[uint32][]string{}
	entries, _ := os.ReadDir("/proc")
	for _, e := range entries {
		var s syscall.Stat_t
		if digits(e.Name()) && syscall.Stat("/proc/"+e.Name(), &s) == nil {
			pids[s.Uid] = append(pids[s.Uid], e.Name())
		}
	}
	return pids
}

// statusIDs returns the numbers in a field of proc_pid_status(5).
func statusIDs(status, field string) (ids []uint32) {
	_, line, _ := strings.Cut(status, "\n"+field+":")
	line, _, _ = strings.Cut(line, "\n")
	for _, word := range strings.Fields(line) {
		if id, err := strconv.ParseUint(word, 10, 32); err == nil {
			ids = append(ids, uint32(id))
		}
	}
	return ids
}
