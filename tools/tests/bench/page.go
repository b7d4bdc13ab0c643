package main

import (
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
)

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
	for _, t := range b.tools {
		fmt.Fprintf(&out, " %s |", t.name)
	}
	out.WriteString(" gyrum's CPU time | memory |\n|---|---|" + strings.Repeat("---:|", len(b.tools)+2) + "\n")
	for _, r := range t.rows {
		line := b.line(r, b.compare(r))
		fmt.Fprint(os.Stderr, line)
		out.WriteString(line)
		if r.task == priming {
			fmt.Fprintf(&notes, "The installation leaves %s MiB in the cache. The program's size is %sB.\n",
				b.ask("du -sm "+cacheDir+" | cut -f1"), b.ask("stat -c %s /opt/gyrum/gyrum | numfmt --to=si | sed 's/M/ M/'"))
		}
	}
	return fmt.Sprintf("%s\n%sMedians of %d runs on %d cores (%s), Debian %s, at a load average of %s.\n", &out, &notes, b.rounds, runtime.NumCPU(),
		b.ask("lscpu | sed -n 's/^Model name: *//p'"), b.ask("cut -d. -f1 /etc/debian_version"), b.ask("cut -d' ' -f1 /proc/loadavg"))
}

func (b *bench) ask(command string) string { return strings.TrimSpace(b.Shell(command)) }

// line returns one row of a table. Ratios refer to the first figure.
func (b *bench) line(r row, figures []figure) string {
	text, own := fmt.Sprintf("| %s | %s |", r.workload.name, r.task.name), ""
	for _, t := range b.tools {
		at := slices.IndexFunc(figures, func(f figure) bool { return f.Name == t.name })
		if at < 0 {
			text += " |"
			continue
		}
		f, wall, cpu := figures[at], "", ""
		if at > 0 {
			wall, cpu = ratio(f.WallTimes), ratio(f.ComputingTimes)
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
