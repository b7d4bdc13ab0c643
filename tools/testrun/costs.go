package main

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"
)

// costsFile has the measured cost of each job. It fixes the shares, and orders the queue.
const costsFile = "tools/testrun/costs.txt"

const costsHeader = `# The part of a landing that each job belongs to, its CPU seconds, its wall seconds and its name. scripts/test -measure writes this file.
# A part is "core" or the number of a share. "-" marks a preparation, a job that no landing runs, or an unknown CPU time.
`

// part is the core, or a share by its number.
type part int

const (
	// noPart is for preparations, which run when another job needs them, and for the jobs that no landing runs.
	noPart part = -1
	core   part = 0
)

func (p part) isShare() bool { return p > core }

func (p part) String() string {
	switch p {
	case noPart:
		return "-"
	case core:
		return "core"
	}
	return strconv.Itoa(int(p))
}

func parsePart(text string) (part, error) {
	switch text {
	case noPart.String():
		return noPart, nil
	case core.String():
		return core, nil
	}
	number, err := strconv.Atoi(text)
	if err != nil || number < 1 {
		return noPart, fmt.Errorf("%q is not core, - or the number of a share", text)
	}
	return part(number), nil
}

// cost is one line of costsFile.
type cost struct {
	part part
	// cpu is zero if it is unknown.
	cpu, wall time.Duration
}

// costs has the cost of each job by its name.
type costs map[string]cost

func readCosts() (costs, error) {
	text, err := os.ReadFile(costsFile)
	if err != nil {
		return nil, err
	}
	return parseCosts(string(text))
}

func parseCosts(text string) (costs, error) {
	all := costs{}
	for i, line := range strings.Split(text, "\n") {
		fields := strings.Fields(line)
		if len(fields) == 0 || strings.HasPrefix(line, "#") {
			continue
		}
		c, err := parseCost(fields)
		if err != nil {
			return nil, fmt.Errorf("%s:%d: %w", costsFile, i+1, err)
		}
		all[strings.Join(fields[3:], " ")] = c
	}
	return all, nil
}

func parseCost(fields []string) (cost, error) {
	if len(fields) < 4 {
		return cost{}, fmt.Errorf("want a part, CPU seconds, wall seconds and a name, not %q", strings.Join(fields, " "))
	}
	p, err := parsePart(fields[0])
	if err != nil {
		return cost{}, err
	}
	cpu, err := parseSeconds(fields[1])
	if err != nil {
		return cost{}, err
	}
	wall, err := parseSeconds(fields[2])
	if err != nil {
		return cost{}, err
	}
	return cost{part: p, cpu: cpu, wall: wall}, nil
}

// precision is that of the seconds in costsFile.
const precision = 100 * time.Millisecond

func parseSeconds(text string) (time.Duration, error) {
	if text == "-" {
		return 0, nil
	}
	d, err := time.ParseDuration(text + "s")
	isInRange := d > 0 && d <= 24*time.Hour
	if err != nil || !isInRange {
		return 0, fmt.Errorf("%q is not a number of seconds", text)
	}
	return rounded(d), nil
}

// rounded never returns zero, which stands for an unknown time.
func rounded(d time.Duration) time.Duration { return max(d.Round(precision), precision) }

func formatSeconds(d time.Duration) string {
	if d == 0 {
		return "-"
	}
	return fmt.Sprintf("%.1f", d.Seconds())
}

func (all costs) String() string {
	var text strings.Builder
	text.WriteString(costsHeader)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		c := all[name]
		fmt.Fprintf(&text, "%-4s %6s %6s  %s\n", c.part, formatSeconds(c.cpu), formatSeconds(c.wall), name)
	}
	return text.String()
}

// wallTimes returns what the queue orders its jobs by.
func (all costs) wallTimes() map[string]time.Duration {
	times := map[string]time.Duration{}
	for name, c := range all {
		times[name] = c.wall
	}
	return times
}

// shares returns the number of shares, which is at least one.
func (all costs) shares() part {
	last := part(1)
	for _, c := range all {
		last = max(last, c.part)
	}
	return last
}

// record takes the figures of the jobs that have passed. It leaves their parts to rebalance. A compilation or a check keeps its highest
// figure, because its cost depends on what the build cache had.
func (all costs) record(passed []*job) {
	for _, j := range passed {
		c, isKnown := all[j.name]
		if !isKnown {
			c.part = noPart
		}
		dependsOnCache := j.command.background && j.tests == nil
		if dependsOnCache && j.result.cpu < c.cpu {
			continue
		}
		c.cpu = rounded(j.result.cpu)
		c.wall = rounded(j.result.wall)
		all[j.name] = c
	}
}
