package text

import (
	"fmt"
	"strings"

	"gyrum.ai/app/agent/schedule"
	"gyrum.ai/internal/drift"
)

// Metrics returns the status of a host in the text format of Prometheus.
func Metrics(st Status) string {
	var b strings.Builder
	metric := func(name, help string, value any) {
		fmt.Fprintf(&b, "# HELP gyrum_%s %s\n# TYPE gyrum_%s gauge\ngyrum_%s %v\n", name, help, name, name, value)
	}
	metric("last_check_timestamp_seconds", "When the host was last compared with its catalog.", st.Check.At.Unix())
	metric("last_check_exit_code", "Exit code of the last check: 0 in sync, 1 errors, 2 drift or problems.",
		st.ExitCode())
	if st.Apply != nil {
		metric("last_apply_timestamp_seconds", "When gyrum last applied the catalog.", st.Apply.At.Unix())
		metric("last_apply_exit_code", "Exit code of the last apply: 0 converged, 1 errors, 2 not converged.", st.Apply.ExitCode)
	}
	metric("resources", "Number of resources that were checked.", st.Resources)
	metric("resources_ignored", "Number of resources that the catalog ignores.", len(st.Ignored))
	b.WriteString("# HELP gyrum_differences Number of resources that are not as declared.\n# TYPE gyrum_differences gauge\n")
	for _, severity := range []drift.Severity{drift.SeverityDrift, drift.SeverityError, drift.SeverityWarn} {
		n := 0
		for _, d := range st.Differences {
			if d.Severity == severity {
				n++
			}
		}
		fmt.Fprintf(&b, "gyrum_differences{severity=%q} %d\n", severity, n)
	}
	if behind := st.Catalog.BehindUpstream; behind != nil {
		metric("catalog_commits_behind", "Number of commits that the catalog's upstream has and this host does not.", *behind)
	}
	if len(st.FailedJobs) > 0 {
		metric("failed_jobs", "Number of declared timers whose last run has failed, or has an unknown result.",
			len(st.FailedJobs))
	}
	gauge := map[bool]int{false: 0, true: 1}
	metric("paused", "1 while gyrum pause keeps applies from running.", gauge[st.Paused != nil])
	if a := st.Agent; a != nil {
		metric("agent_needs_help", "1 while the agent cannot complete a full check, or has stopped applying.", gauge[a.Problem+a.Stopped != ""])
	}
	if s := st.Schedule; s != nil && !s.Deadline().IsZero() {
		metric("next_check_deadline_timestamp_seconds", "When the next scheduled check is overdue.", s.Deadline().Unix())
	}
	if problems := st.problems(); problems != nil {
		metric("problems", "Number of problems that doctor found in the last scheduled check.", len(problems))
		problemMetrics(&b, problems)
	}
	if s := st.Schedule; s != nil && s.Alerts != nil {
		metric("alert_delivery_failing", "1 while the last alert or heartbeat has not been delivered.", gauge[s.Alerts.Failure != ""])
	}
	updateMetrics(st.Updates, metric)
	return b.String()
}

// problemMetrics writes a series for each problem. Clean leaves only the escapes that Go and Prometheus have in common.
func problemMetrics(b *strings.Builder, problems []schedule.Problem) {
	const name = "gyrum_problem_since_timestamp_seconds"
	fmt.Fprintf(b, "# HELP %s When a scheduled check first found the problem.\n# TYPE %[1]s gauge\n", name)
	for _, p := range problems {
		fmt.Fprintf(b, "%s{kind=%q,subject=%q,aspect=%q} %d\n", name, p.Kind, Clean(p.Subject), Clean(p.Aspect), p.Since.Unix())
	}
}
