package main

import "gyrum.ai/internal/record/verdict"

// The functions in this file return snapshots in the form that package doctor gives them on a real host.

// appRuns returns the snapshot of a host whose declared service runs, after systemd has restarted it a number of times.
func appRuns(restarts int) verdict.Snapshot {
	app := verdict.Unit{Resource: "systemd_unit:app.service", Running: true, Restarts: restarts}
	return verdict.Snapshot{Units: map[string]verdict.Unit{"app.service": app}}
}

// unitsHaveFailed returns the snapshot of a host on which these declared units have failed. Without units, the host is healthy.
func unitsHaveFailed(units ...string) verdict.Snapshot {
	s := appRuns(0)
	for _, unit := range units {
		s.Units[unit] = verdict.Unit{Resource: "systemd_unit:" + unit}
		s.Findings = append(s.Findings, verdict.Finding{Kind: verdict.Failed, Subject: unit, Text: unit + " has failed (exit-code)"})
	}
	return s
}

// systemdIsSilent returns the snapshot of a host whose health is unknown.
func systemdIsSilent() verdict.Snapshot {
	const text = "it is unknown whether units have failed: systemd does not answer"
	return verdict.Snapshot{Findings: []verdict.Finding{{Kind: verdict.Unanswered, Subject: "systemd", Text: text}}}
}
