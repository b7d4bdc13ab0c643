package systemd

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"gyrum.ai/internal/effect/readers"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/system/sdbus"
)

// This file tells what the restart of a unit would cost.

// FactsOf implements readers.RunningUnits.
func (u *Units) FactsOf(ctx context.Context, unit string) (readers.UnitFacts, error) {
	p, err := u.manager.Properties(ctx, unit)
	if err != nil || !p.Running() {
		return readers.UnitFacts{}, err
	}

	facts := readers.UnitFacts{Runs: true, CanReload: p.CanReload, Dependents: p.StopWith}
	hasProcess := p.MainPID != 0 || p.SubState == "running" // an init script may have no main process
	facts.CanRestart = p.CanStop && p.CanStart && hasProcess && !isJob(p)
	for _, name := range p.TriggeredBy {
		trigger, err := u.manager.Activity(ctx, name)
		if err != nil {
			return readers.UnitFacts{}, err
		}
		facts.HasSocket = facts.HasSocket || (strings.HasSuffix(name, ".socket") && trigger.Running())
	}
	return facts, nil
}

// vitalPrograms has the first words of the names of units and processes whose restart loses data,
// or stops more than themselves.
var vitalPrograms = strings.Fields(`
	docker dockerd containerd podman crio libvirtd virtqemud qemu lxc lxd incus incusd k3s kubelet nomad
	redis valkey keydb dragonfly postgres postgresql postmaster mariadb mariadbd mysql mysqld mongod mongodb etcd
	influxd influxdb clickhouse elasticsearch opensearch cassandra couchdb rabbitmq beanstalkd nats kafka zookeeper
	slapd minio consul vault openbao
	nftables firewalld ufw shorewall networking NetworkManager dhcpcd wpa_supplicant openvpn wg tailscaled
	strongswan ipsec charon bird frr keepalived dbus`)

// IsVitalName reports whether a unit or a process has the name of one of those programs.
func IsVitalName(name string) bool {
	end := strings.IndexAny(name+".", "-@.\n")
	return slices.Contains(vitalPrograms, name[:end])
}

// SeemsVital implements readers.RunningUnits.
func (u *Units) SeemsVital(ctx context.Context, unit string) bool {
	p, err := u.manager.Properties(ctx, unit)
	if err != nil {
		return true
	}

	runsWorkloads := p.Delegates && !unitfile.Quadlet(p.Source)
	makesNetwork := slices.ContainsFunc(p.Before, func(later string) bool {
		return slices.Contains([]string{"network-pre.target", "network.target", "network-online.target"}, later)
	})
	if runsWorkloads || makesNetwork || IsVitalName(p.ID) {
		return true
	}

	locking := lockingProcesses()
	return slices.ContainsFunc(processesOf(p), func(pid string) bool {
		name, _ := os.ReadFile("/proc/" + pid + "/comm") // the process may have ended
		return IsVitalName(string(name)) || slices.Contains(locking, pid)
	})
}

// processesOf returns the ids of a unit's processes.
func processesOf(p sdbus.Properties) (all []string) {
	if p.ControlGroup == "" {
		return nil
	}

	collect := func(file string, entry fs.DirEntry, err error) error {
		if err != nil || entry.Name() != "cgroup.procs" {
			return nil
		}
		pids, _ := os.ReadFile(file) // the group may have gone
		all = append(all, strings.Fields(string(pids))...)
		return nil
	}
	for _, root := range []string{"/sys/fs/cgroup", "/sys/fs/cgroup/systemd"} { // the second is that of cgroup v1
		_ = filepath.WalkDir(root+p.ControlGroup, collect) // collect returns no error
	}
	return all
}

// lockingProcesses returns the ids of the processes that have locked a lasting file, as nearly
// every database does. Unlike the open files of a process, the locks are visible to a confined
// check, so that it plans the same as an apply.
func lockingProcesses() (pids []string) {
	var passing []string
	for _, dir := range []string{"/run", "/run/lock", "/dev/shm"} {
		var info unix.Stat_t
		if unix.Stat(dir, &info) == nil {
			device := uint64(info.Dev)
			passing = append(passing, fmt.Sprintf("%02x:%02x:", unix.Major(device), unix.Minor(device)))
		}
	}

	locks, _ := os.ReadFile("/proc/locks") // a kernel may have no locks
	for line := range strings.Lines(string(locks)) {
		// 1: POSIX ADVISORY WRITE PID MAJOR:MINOR:INODE 0 EOF
		fields := strings.Fields(line)
		isOn := func(device string) bool { return strings.HasPrefix(fields[5], device) }
		if len(fields) == 8 && !slices.ContainsFunc(passing, isOn) {
			pids = append(pids, fields[4])
		}
	}
	return pids
}
