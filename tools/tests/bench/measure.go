package main

import (
	"cmp"
	"fmt"
	"os/exec"
	"slices"
	"syscall"
	"time"
)

// job is one command to measure.
type job struct {
	Name string `json:"name"`
	// Prepare is a shell command that runs before each run and is not measured. It may be empty.
	Prepare string   `json:"prepare"`
	Command []string `json:"command"`
	// Verify is a shell command that must succeed after each run. It may be empty.
	Verify string `json:"verify"`
	// Dir is the working directory; empty for that of this program.
	Dir string `json:"dir"`
	// Exit is the status that the command must end with.
	Exit int `json:"exit"`
}

// jobs is the input of the copy inside the host.
type jobs struct {
	Rounds int   `json:"rounds"`
	Jobs   []job `json:"jobs"`
}

// figure is the result of a job: medians over its runs.
type figure struct {
	Name string `json:"name"`
	// Wall is the time from before the fork to the end of the process.
	Wall time.Duration `json:"wall"`
	// Peak is the largest resident set of the process or of a child that it waited for, in bytes.
	Peak int64 `json:"peak"`
	// Computing is the processor time of both, in user and system mode.
	Computing time.Duration `json:"computing"`
	// Sent is the number of bytes that were sent over the network. Only a site counts them.
	Sent int64 `json:"-"`
	// WallTimes and ComputingTimes are ratios to the first job of the same round. Commands that run one after the
	// other are slowed down in the same way by other work on the machine.
	WallTimes      float64 `json:"wall_times"`
	ComputingTimes float64 `json:"computing_times"`
}

// measure runs the jobs in turn, round by round, so that other work on the machine affects all of them.
func measure(j jobs) ([]figure, error) {
	runs := make([][]figure, len(j.Jobs))
	for round := range j.Rounds {
		for turn := range j.Jobs {
			i := (round + turn) % len(j.Jobs) // a job can suffer from the writes of the one before it
			f, err := one(j.Jobs[i])
			if err != nil {
				return nil, err
			}
			runs[i] = append(runs[i], f)
		}

		first := runs[0][round]
		for i := range j.Jobs {
			f := &runs[i][round]
			f.WallTimes = float64(f.Wall) / float64(first.Wall)
			f.ComputingTimes = float64(f.Computing) / float64(first.Computing)
		}
	}

	var figures []figure
	for i, job := range j.Jobs {
		f := medians(runs[i])
		f.Name = job.Name
		figures = append(figures, f)
	}
	return figures, nil
}

func medians(runs []figure) figure {
	return figure{
		Wall:           median(runs, func(f figure) time.Duration { return f.Wall }),
		Peak:           median(runs, func(f figure) int64 { return f.Peak }),
		Computing:      median(runs, func(f figure) time.Duration { return f.Computing }),
		Sent:           median(runs, func(f figure) int64 { return f.Sent }),
		WallTimes:      median(runs, func(f figure) float64 { return f.WallTimes }),
		ComputingTimes: median(runs, func(f figure) float64 { return f.ComputingTimes }),
	}
}

func one(j job) (figure, error) {
	if j.Prepare != "" {
		if out, err := exec.Command("sh", "-ec", j.Prepare).CombinedOutput(); err != nil {
			return figure{}, fmt.Errorf("%s: prepare: %w\n%s", j.Name, err, out)
		}
	}
	cmd := exec.Command(j.Command[0], j.Command[1:]...)
	cmd.Dir = j.Dir
	begun := time.Now()
	out, err := cmd.CombinedOutput()
	wall := time.Since(begun)
	if cmd.ProcessState == nil || cmd.ProcessState.ExitCode() != j.Exit {
		return figure{}, fmt.Errorf("%s: %v, want exit status %d\n%s", j.Name, err, j.Exit, out)
	}
	if wrong, err := exec.Command("sh", "-exc", j.Verify).CombinedOutput(); err != nil {
		return figure{}, fmt.Errorf("%s left the host in the wrong state: %w\n%s\n%s", j.Name, err, wrong, out)
	}
	usage := cmd.ProcessState.SysUsage().(*syscall.Rusage)
	computing := time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
	return figure{Wall: wall, Peak: usage.Maxrss << 10, Computing: computing}, nil // getrusage(2): the peak in kilobytes
}

func median[N cmp.Ordered](runs []figure, of func(figure) N) N {
	values := make([]N, len(runs))
	for i, f := range runs {
		values[i] = of(f)
	}
	slices.Sort(values)
	return values[len(values)/2]
}
