// Package rehearse applies a plan to a temporary copy of this machine, with the machine's own packages, services and
// files. The machine itself does not change.
//
//	r, err := rehearse.Run(ctx, rehearse.Options{
//		Program: "/usr/bin/gyrum", Arguments: []string{"apply", "--auto-confirm", "--output=json"}, Units: []string{"nginx.service"},
//	})
//
// The copy is a container of systemd-nspawn. Its files are the machine's, and its changes are kept in memory. It has no
// network; only apt's downloads use the machine's. A program that uses this package must call Serve first in its main
// function.
package rehearse

import (
	"io"
	"time"

	"gyrum.ai/internal/drift"
)

// Options describe a rehearsal.
type Options struct {
	// Program and its Arguments run in the copy. Without Output, this is gyrum with an apply that prints JSON.
	Program   string
	Arguments []string
	// Input is the standard input of the apply. It is never written to a file.
	Input []byte
	// Dir is the working directory of the apply.
	Dir string
	// Output receives what the program prints. It is nil if the result has it.
	Output io.Writer `json:"-"`
	// Units lists the units that the catalog manages. Those that run on the machine run in the copy too.
	Units []string
	// Inspect is for a program that examines the copy itself. It can call Layers, and Result.Answer has its standard output.
	// Output receives only its standard error.
	Inspect bool
	// Watch restarts the running services among Units at the end, and records in Result.Opened which files they open. Program may then
	// be empty. Resolve has paths whose symlinks the recording resolves.
	Watch   bool
	Resolve []string
}

// Result is what a rehearsal showed.
type Result struct {
	// Boot is how long the copy took to start.
	Boot time.Duration `json:"boot_ns"`
	// Exit is the exit code of the apply. Messages is what it wrote to standard error.
	Exit     int    `json:"exit_code"`
	Messages string `json:"messages"`
	// Executed and After are the two reports of the apply. They are nil if it refused to begin.
	Executed *drift.Report `json:"executed"`
	After    *drift.Report `json:"after"`
	// NotStarted are the units that run on the machine and did not start in the copy,
	// each with the reason. It also has the
	// declared units that were left out, because only a container cannot run them.
	NotStarted []string `json:"not_started"`
	// Skipped is for the caller, and has the ids of the resources that it has left out because a copy runs no Docker.
	Skipped []string `json:"skipped,omitempty"`
	// Running are the managed units that ran in the copy at the end.
	Running []string `json:"running"`
	// Logs has the last lines that each failed unit left in the log of the copy, since that log disappears with it.
	Logs map[string][]string `json:"logs,omitempty"`
	// Listening are the ports on which the copy accepted connections at the end, such as tcp 443.
	Listening []string `json:"listening"`
	// MorePackages and MoreFiles changed although the plan does not name them.
	MorePackages []string `json:"more_packages"`
	MoreFiles    []string `json:"more_files"`
	// Answer is the standard output of a program that ran with Options.Inspect.
	Answer []byte `json:"answer,omitempty"`
	// Opened is the recording of Options.Watch. Reads is for the caller, who knows the catalog, to say what follows from it.
	Opened *Recording   `json:"opened,omitempty"`
	Reads  *ReadsReport `json:"reads,omitempty"`
}
