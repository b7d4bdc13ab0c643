package catalog

// This file says which settings the library's role notify needs.

const (
	// NotifyRole is the name of that role, and NotifyProgram the program that it installs.
	NotifyRole    = "notify"
	NotifyProgram = "/usr/local/sbin/gyrum-notify"
	// RuleNoAlerts is lint's rule for a host that lacks the settings. It changes no exit code.
	RuleNoAlerts = "no-alerts"
)

// MissingForAlerts returns the lines of YAML that a host lacks for alerts, given its fields
// check_schedule and notify.
func MissingForAlerts(schedule, notify string) (lines []string) {
	if schedule == "" {
		lines = append(lines, "check_schedule: hourly")
	}
	if notify == "" {
		lines = append(lines, "notify: "+NotifyProgram)
	}
	return lines
}
