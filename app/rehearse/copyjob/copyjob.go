// Package copyjob runs a part of gyrum inside a rehearsal's copy of this machine, and returns its answer. Requests and answers travel as
// JSON between two processes of the same program.
package copyjob

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"

	"gyrum.ai/app/discover"
	"gyrum.ai/app/rehearse"
	"gyrum.ai/app/rehearse/hostscan"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/system/inventory"
	"gyrum.ai/internal/util/lazy"
)

// WorkDir exists only in the copy, and is empty when a job starts.
const WorkDir = "/run/gyrum-job"

// Job describes one copy.
type Job struct {
	// Argument is the one that the program passes to Serve.
	Argument string
	// Units are started before the job.
	Units []string
	// Output receives the job's standard error.
	Output io.Writer
}

// reply is the standard output of a job.
type reply[Answer any] struct {
	Answer *Answer
	Error  string
}

// Run answers a request in a new copy. It also returns the units that did not start there.
func Run[Answer any](ctx context.Context, job Job, request any) (answer *Answer, notStarted []string, err error) {
	program, err := os.Executable()
	if err != nil {
		return nil, nil, err
	}
	input, err := json.Marshal(request)
	if err != nil {
		return nil, nil, err
	}
	ended, err := rehearse.Run(ctx, rehearse.Options{Program: program, Arguments: []string{job.Argument}, Dir: "/", Input: input,
		Output: job.Output, Units: job.Units, Inspect: true})
	if err != nil {
		return nil, nil, err
	}

	var r reply[Answer]
	err = json.NewDecoder(bytes.NewReader(ended.Answer)).Decode(&r)
	if r.Error != "" {
		return nil, nil, errors.New(r.Error)
	}
	if err != nil || r.Answer == nil {
		return nil, nil, fmt.Errorf("the copy ended early with status %d: a task shut it down, or it ran out of memory", ended.Exit)
	}
	return r.Answer, ended.NotStarted, nil
}

// Serve answers a request and exits if Run started this process with the argument. Otherwise it returns at once.
func Serve[Request, Answer any](argument string, handle func(*Request, *hostscan.Tracker) (*Answer, error)) {
	if len(os.Args) != 2 || os.Args[1] != argument {
		return
	}
	if err := serve(handle); err != nil {
		fmt.Fprintln(os.Stderr, "gyrum:", err)
		os.Exit(1)
	}
	os.Exit(0)
}

func serve[Request, Answer any](handle func(*Request, *hostscan.Tracker) (*Answer, error)) error {
	layers, err := rehearse.Layers()
	if err != nil {
		return err
	}
	var request Request
	if err := json.NewDecoder(os.Stdin).Decode(&request); err != nil {
		return err
	}
	if err := os.Mkdir(WorkDir, 0o700); err != nil {
		return err
	}

	answer, err := handle(&request, hostscan.NewTracker(context.Background(), layers))
	if err != nil {
		return json.NewEncoder(os.Stdout).Encode(reply[Answer]{Error: err.Error()})
	}
	return json.NewEncoder(os.Stdout).Encode(reply[Answer]{Answer: answer})
}

// notStarted matches services that need hardware or the network, or that would run jobs and containers.
var notStarted = lazy.Regexp(`^(systemd-|gyrum|cloud-|ifup|NetworkManager|networking|dhcpcd|wpa_supplicant|qemu-|open-vm|libvirt|lxc|session-)`, `getty`,
	`^(cron|anacron|atd|podman|kubelet|k3s|auditd|multipathd|watchdog|puppet|salt-minion)\.`)

// MayStart reports whether a copy starts a service that the catalog does not declare.
func MayStart(unit string) bool {
	return !notStarted().MatchString(unit) && !inventory.OnDemand(unit) && !unitNeedsDocker(unitsOnDisk(), unit)
}

var unitsOnDisk = sync.OnceValue(func() *unitfile.Finder { return unitfile.NewFinder(unitfile.Disk()) })

// UnitsToStart returns the machine's services that a command or a playbook may expect to be running.
func UnitsToStart(ctx context.Context) ([]string, error) {
	running, err := discover.ThisHost().Reader().RunningServices(ctx)
	if err != nil {
		return nil, fmt.Errorf("the running services of this machine cannot be listed: %w", err)
	}
	var units []string
	for _, unit := range running {
		transient := hostscan.ReadEntry("/run/systemd/transient/"+unit).Kind != hostscan.Absent // a job of systemd-run, perhaps this one
		if !transient && MayStart(unit) {
			units = append(units, unit)
		}
	}
	// An enabled ufw has no process, but its commands fail unless it has loaded its chains.
	if strings.Contains(hostscan.ReadText("/etc/ufw/ufw.conf"), "\nENABLED=yes") {
		units = append(units, "ufw.service")
	}
	return units, nil
}
