// Package alerts says which settings the library's role notify needs.
package alerts

const (
	// Role is the name of that role, and Program the path of the program that it installs.
	Role    = "notify"
	Program = "/usr/local/sbin/gyrum-notify"
	// RuleSilent is lint's rule for a host that lacks the settings. It changes no exit code.
	RuleSilent = "no-alerts"
)

// Missing returns the lines of YAML that a host lacks for alerts, given its fields check_schedule
// and notify.
func Missing(schedule, notify string) (lines []string) {
	if schedule == "" {
		lines = append(lines, "check_schedule: hourly")
	}
	if notify == "" {
		lines = append(lines, "notify: "+Program)
	}
	return lines
}
