package realhost

import "time"

// rebootStatus is the exit status of systemd-nspawn --keep-unit after its container has asked for a reboot.
const rebootStatus = 133

// AwaitReboot waits until the host has shut itself down to reboot. It stays off until PowerOn.
func (h *Host) AwaitReboot() {
	h.t.Helper()
	select {
	case <-h.machine.ended:
	case <-time.After(Timeout):
		h.t.Fatalf("%s does not reboot: %s", h.Name(), h.Try("journalctl -o cat -n 60"))
	}
	if status := h.machine.status; status != rebootStatus {
		h.t.Fatalf("%s ended with status %d instead of rebooting", h.Name(), status)
	}
	h.PowerCut()
}
