package main

import (
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"time"

	"gyrum.ai/tools/tests/realhost"
)

// The highest load averages at which figures are published: before the first run, and with the benchmark's own load.
const idleBefore, idleDuring = 1.0, 2.5

// checkIdle returns an error if the text of /proc/loadavg shows a higher load in the last minute than a limit.
func checkIdle(loadavg []byte, limit float64) error {
	var load float64
	if _, err := fmt.Sscan(string(loadavg), &load); err != nil {
		return fmt.Errorf("-write: the load average is unknown: %w", err)
	}
	if load > limit {
		return fmt.Errorf("-write: the load average is %.2f, and figures are published only up to %.1f; wait until the machine is idle", load, limit)
	}
	return nil
}

func (s *session) needIdle(limit float64) {
	loadavg, _ := os.ReadFile("/proc/loadavg") // checkIdle refuses an empty text
	s.check(checkIdle(loadavg, limit))
}

// publish writes a table into the documentation, unless the machine has been busy.
func (s *session) publish(name, text string) {
	s.needIdle(idleDuring)
	s.check(writePage("docs/dev/performance.md", name, text))
}

// writePage replaces one table of the page.
func writePage(page, name, text string) error {
	raw, err := os.ReadFile(page)
	if err != nil {
		return err
	}
	begin, end := "<!-- make bench: "+name+" -->\n", "<!-- end -->\n"
	before, rest, _ := strings.Cut(string(raw), begin)
	_, after, ok := strings.Cut(rest, end)
	if !ok {
		return fmt.Errorf("%s has no lines %q and %q", page, begin, end)
	}
	return os.WriteFile(page, []byte(before+begin+text+end+after), 0o644)
}

// table measures the rows, and returns the results and their conditions in Markdown.
func (b *bench) table(t table) string {
	var out, notes strings.Builder
	out.WriteString("| policy | task |")
	columns := b.tools
	if t.paired {
		columns = tools[1:2]
	}
	for _, t := range columns {
		fmt.Fprintf(&out, " %s |", t.name)
	}
	out.WriteString(" gyrum's CPU time | memory |\n|---|---|" + strings.Repeat("---:|", len(columns)+2) + "\n")
	var last time.Duration
	for i, r := range t.rows {
		figures := b.compare(r)
		if t.paired && i%2 == 1 {
			figures[0].ComputingTimes = float64(figures[0].Computing) / float64(last)
		}
		last = figures[0].Computing
		line := tableRow(columns, r, figures)
		fmt.Fprint(os.Stderr, line)
		reportRelease(r, figures)
		out.WriteString(line)
		if r.task == priming {
			fmt.Fprintf(&notes, "The installation leaves %s MiB in the cache. The program's size is %sB.\n",
				b.ask("du -sm "+cacheDir+" | cut -f1"), b.ask("stat -c %s /opt/gyrum/gyrum | numfmt --to=si | sed 's/M/ M/'"))
		}
	}
	return fmt.Sprintf("%s\n%s%s", &out, &notes, conditions(b.Host, b.rounds))
}

// conditions returns the sentence below a table that describes the machine.
func conditions(h *realhost.Host, rounds int) string {
	return fmt.Sprintf("Medians of %d runs on %d cores (%s), Debian %s, at a load average of %s.\n",
		rounds, runtime.NumCPU(), h.Shell("lscpu | sed -n 's/ Processor//; s/^Model name: *//p'"),
		h.Shell("cut -d. -f1 /etc/debian_version"), h.Shell("cut -d' ' -f1 /proc/loadavg"))
}

func (b *bench) ask(command string) string { return strings.TrimSpace(b.Shell(command)) }

// tableRow returns one row of a table. Ratios refer to the first figure.
func tableRow(columns []tool, r row, figures []figure) string {
	text, own := fmt.Sprintf("| %s | %s |", r.workload.name, r.task.name), ""
	for _, t := range columns {
		at := slices.IndexFunc(figures, func(f figure) bool { return f.Name == t.name })
		if at < 0 {
			text += " |"
			continue
		}
		f, wall, cpu := figures[at], "", ""
		if at > 0 {
			wall, cpu = ratio(f.WallTimes), ratio(f.ComputingTimes)
		} else if f.ComputingTimes != 1 {
			cpu = ratio(f.ComputingTimes)
		}
		if r.workload.alone && r.task == warmCheck {
			cpu = fmt.Sprintf(" (%d µs per file)", f.Computing.Microseconds()/int64(r.workload.files))
		}
		text += fmt.Sprintf(" %.3f s%s |", f.Wall.Seconds(), wall)
		if t.name == "gyrum" {
			own = fmt.Sprintf(" %.3f s%s | %d MiB |\n", f.Computing.Seconds(), cpu, f.Peak>>20)
		}
	}
	return text + own
}

// ratio formats a ratio with at least two significant digits.
func ratio(x float64) string {
	if x >= 10 {
		return fmt.Sprintf(" (%.0f ×)", x)
	}
	return fmt.Sprintf(" (%.2g ×)", x)
}
