package main

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// task is a check or an apply of a host in one state.
type task struct {
	name  string
	apply bool
	// undo is set if the undo of the apply is measured.
	undo bool
	// missing is the percentage of the resources that is removed before each run.
	missing int
	// forget is what gyrum loses before each run.
	forget string
}

// stateDir is on a plain file system, as on most machines; see plainFolder.
const stateDir = "/state/gyrum"

// Without traces, every content and every state of the host is new to gyrum.
const (
	cacheDir = "/var/cache/gyrum"
	traces   = cacheDir + "/traces-*"
)

var (
	warmCheck  = task{name: "warm check"}
	coldCheck  = task{name: "check, empty cache", forget: cacheDir}
	repair     = task{name: "repair of 1 %", apply: true, missing: 1, forget: traces}
	firstApply = task{name: "first apply", apply: true, missing: 100, forget: traces + " " + stateDir}
	laterApply = task{name: "the same after several such runs", apply: true, missing: 100, forget: traces}
	coldApply  = task{name: "first apply, empty cache", apply: true, missing: 100, forget: cacheDir + " " + stateDir}
	siteApply  = task{name: "apply, with nginx installed", apply: true, missing: 100, forget: traces}
	undoing    = task{name: "undo of the first apply", apply: true, undo: true, missing: 100, forget: firstApply.forget}
	priming    = task{name: "compiling at installation", forget: cacheDir}
)

// row is one line of the results.
type row struct {
	workload workload
	task     task
}

func (r row) String() string { return r.workload.name + ": " + r.task.name }

type table struct {
	name string
	rows []row
	// paired is set if the CPU time of every second row is compared with that of the row before it.
	paired bool
}

func rowsOf(w workload, tasks ...task) (rows []row) {
	for _, t := range tasks {
		rows = append(rows, row{w, t})
	}
	return rows
}

var (
	newHost = workload{name: "100 files, a new host", files: 100, runs: 1, alone: true}
	oldHost = workload{name: "100 files, 300 runs in the journal", files: 100, runs: 300, alone: true}
)

var tables = []table{
	{"first-run", slices.Concat(
		rowsOf(workload{name: "8 types", files: 30, mixed: true}, coldCheck),
		rowsOf(workload{name: "100 files", files: 100, runs: 1}, warmCheck, firstApply, coldApply),
		rowsOf(workload{name: "1,000 files", files: 1000, runs: 1}, warmCheck, firstApply, laterApply),
		rowsOf(workload{name: "3,000 files", files: 3000, alone: true}, warmCheck),
		rowsOf(workload{name: "30,000 files", files: 30000, alone: true}, warmCheck),
		rowsOf(workload{name: "none", files: 1, alone: true}, priming),
	), false},
	{"everyday", slices.Concat(
		rowsOf(workload{name: "one service", example: true}, warmCheck, firstApply),
		rowsOf(workload{name: "1,000 files", files: 1000}, repair),
		rowsOf(workload{name: "20 packages", packages: 20}, warmCheck, repair, firstApply),
		rowsOf(workload{name: "20 units", units: 20}, warmCheck, repair, firstApply),
	), false},
	{"tutorial", rowsOf(workload{name: "the tutorial's role", tutorial: true}, warmCheck, siteApply), false},
	{"growth", slices.Concat(
		rowsOf(workload{name: "100 settings, 1,000 lines", settings: 100, alone: true}, firstApply),
		rowsOf(workload{name: "1,000 settings, 10,000 lines", settings: 1000, alone: true}, firstApply),
		rowsOf(workload{name: "5,000 files", files: 5000, alone: true}, firstApply, undoing),
		rowsOf(newHost, warmCheck), rowsOf(oldHost, warmCheck),
		rowsOf(newHost, repair), rowsOf(oldHost, repair),
	), true},
}

// selectRows returns the matching rows of the named table, or of all that compare with cf-agent.
func selectRows(name string, pattern *regexp.Regexp) (selected []table, err error) {
	var all strings.Builder
	for _, t := range tables {
		for _, r := range t.rows {
			fmt.Fprintf(&all, "\n  -set %s -only '%s'", t.name, r)
		}
		whole := len(t.rows)
		t.rows = slices.DeleteFunc(slices.Clone(t.rows), func(r row) bool { return !pattern.MatchString(r.String()) })
		t.paired = t.paired && len(t.rows) == whole
		if len(t.rows) > 0 && (name == "" && t.name != "tutorial" && !t.paired || name == t.name) {
			selected = append(selected, t)
		}
	}
	if selected == nil {
		return nil, fmt.Errorf("no row matches; the rows are:%s", &all)
	}
	return selected, nil
}

// selectTools returns gyrum and the peers in a comma-separated list.
func selectTools(peers string) ([]tool, error) {
	names := strings.FieldsFunc(peers+",gyrum", func(r rune) bool { return r == ',' })
	for _, name := range names {
		if !slices.ContainsFunc(tools, func(t tool) bool { return t.name == name }) {
			return nil, fmt.Errorf("unknown peer %q; see -help", name)
		}
	}
	return slices.DeleteFunc(slices.Clone(tools), func(t tool) bool { return !slices.Contains(names, t.name) }), nil
}
