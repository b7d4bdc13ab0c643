package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"sync"
	"time"

	"gyrum.ai/tools/tests/realhost"
)

// whyNoCgroups returns the reason why jobs cannot run in cgroups of their own, or nil if they can.
var whyNoCgroups = sync.OnceValue(func() error {
	_, err := measureInCgroup(exec.Command("true"))
	return err
})

// measure runs a command, and returns its wall time and CPU time. Only a cgroup counts the services of a test host, because their
// parents are killed and never report them.
func measure(cmd *exec.Cmd) (result, error) {
	if whyNoCgroups() == nil {
		return measureInCgroup(cmd)
	}
	start := time.Now()
	err := cmd.Run()
	r := result{wall: time.Since(start)}
	if cmd.ProcessState != nil {
		r.cpu = cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	}
	return r, err
}

// measureInCgroup is measure with a cgroup. It also ends the processes that the command has left behind.
func measureInCgroup(cmd *exec.Cmd) (result, error) {
	cgroup, err := realhost.NewCgroup()
	if err != nil {
		return result{}, err
	}
	cgroup.Contain(cmd)
	start := time.Now()
	runErr := cmd.Run()
	wall := time.Since(start)
	cpu, cpuErr := cgroup.CPU()
	return result{wall: wall, cpu: cpu}, errors.Join(runErr, cpuErr, cgroup.Remove())
}

// checkMeasurable returns an error if the run would not yield the figures of a landing.
func checkMeasurable(o options, t tier) error {
	if o.stress > 0 || t == quick {
		return errors.New("-measure cannot be used with -stress or the tier quick, whose jobs differ from those of a landing")
	}
	if whyNoCgroups() != nil {
		return fmt.Errorf("-measure needs a cgroup for each job, so run it as root: %w", whyNoCgroups())
	}
	return nil
}

// writeCosts updates costsFile with the results of some jobs.
func writeCosts(recorded costs, packages []testPackage, measured []*job) error {
	jobs, err := everyJob(packages)
	if err != nil {
		return err
	}
	recorded.record(measured)
	budget{costs: recorded, jobs: jobs}.rebalance()
	return os.WriteFile(costsFile, []byte(recorded.String()), 0o644)
}

// everyJob returns the jobs of all groups, as a landing would run them.
func everyJob(packages []testPackage) ([]*job, error) {
	p := plan{selection: selection{tier: ci, groups: groups}}
	err := p.build(packages)
	return p.jobs, err
}
