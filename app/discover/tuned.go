package discover

import (
	"os"
	"slices"
	"strings"
	"syscall"

	"gyrum.ai/internal/backend/sysctl"
)

// kernelDefaults has the parameters that administrators commonly tune, with the values that the kernels of supported releases start with.
// The kernel does not reveal its defaults, and derives many others from the machine's memory.
var kernelDefaults = map[string]string{
	"fs.aio-max-nr": "65536", "fs.inotify.max_queued_events": "16384", "fs.inotify.max_user_instances": "128",
	"kernel.randomize_va_space": "2", "kernel.shmmni": "4096",
	"net.core.netdev_max_backlog": "1000", "net.core.somaxconn": "4096", "net.core.rmem_default": "212992", "net.core.wmem_default": "212992",
	"net.core.rmem_max": "212992|4194304", "net.core.wmem_max": "212992|4194304",
	"net.ipv4.icmp_echo_ignore_all": "0", "net.ipv4.ip_forward": "0", "net.ipv4.ip_local_port_range": "32768 60999", "net.ipv4.ip_nonlocal_bind": "0",
	"net.ipv4.ip_unprivileged_port_start": "1024", "net.ipv4.tcp_congestion_control": "cubic", "net.ipv4.tcp_fastopen": "1", "net.ipv4.tcp_fin_timeout": "60",
	"net.ipv4.tcp_keepalive_intvl": "75", "net.ipv4.tcp_keepalive_probes": "9", "net.ipv4.tcp_keepalive_time": "7200", "net.ipv4.tcp_mtu_probing": "0",
	"net.ipv4.tcp_sack": "1", "net.ipv4.tcp_slow_start_after_idle": "1", "net.ipv4.tcp_syncookies": "1", "net.ipv4.tcp_timestamps": "1", "net.ipv4.tcp_tw_reuse": "2",
	"net.ipv6.conf.all.disable_ipv6": "0", "net.ipv6.conf.all.forwarding": "0", "net.ipv6.ip_nonlocal_bind": "0",
	"vm.dirty_background_ratio": "10", "vm.dirty_ratio": "20", "vm.max_map_count": "65530", "vm.nr_hugepages": "0", "vm.overcommit_memory": "0",
	"vm.overcommit_ratio": "50", "vm.panic_on_oom": "0", "vm.swappiness": "60", "vm.vfs_cache_pressure": "100",
}

// forWriting is W_OK of access(2).
const forWriting = 2

// UnsavedParameters returns the running values of commonly tuned kernel parameters that a reboot would lose, by name. It skips those
// that are read-only, as they are in a container.
func UnsavedParameters(h Host) map[string]string {
	m, found := &Machine{host: h}, map[string]string{}
	boot, ufw := m.bootSettings(), []sysctl.File{{Path: "/etc/ufw/sysctl.conf", Text: m.settings("/etc/ufw/sysctl.conf")}}
	for name, defaults := range kernelDefaults {
		key := sysctl.Key(name)
		raw, err := os.ReadFile(h.path("/proc/sys/" + key))
		if err != nil || syscall.Access(h.path("/proc/sys/"+key), forWriting) == syscall.EROFS {
			continue
		}
		running, expected := sysctl.Compact(string(raw)), strings.Split(defaults, "|")
		if _, err := m.stat("/sys/module/tcp_" + running + "/initstate"); err != nil && name == "net.ipv4.tcp_congestion_control" {
			expected = []string{running} // it is built in, and so may be this kernel's default
		}
		if value, from := sysctl.Winner(boot, key); from != "" {
			expected = []string{value}
		}
		if value, from := sysctl.Winner(ufw, key); from != "" { // it counts only while ufw is enabled
			expected = append(expected, value)
		}
		if !slices.ContainsFunc(expected, func(value string) bool { return sysctl.Equal(value, running) }) {
			found[name] = running
		}
	}
	return found
}
