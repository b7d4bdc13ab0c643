package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// growthLimit is the most that ten times the size may multiply a command's CPU time by.
const growthLimit = 12

// publishedRows is the length of the table in the documentation.
const publishedRows = 6

func cpuSeconds(f figure) float64  { return f.Computing.Seconds() }
func wallSeconds(f figure) float64 { return f.Wall.Seconds() }
func mebibytes(f figure) float64   { return float64(f.Peak) / (1 << 20) }
func kilobytes(f figure) float64   { return float64(f.Sent) / 1000 }

// quotient returns the ratio of two samples' medians, or 0 if there is none.
func quotient(a, b sample, of func(figure) float64) float64 {
	if !a.isMeasured() || !b.isMeasured() || of(medians(b.runs)) == 0 {
		return 0
	}
	return of(medians(a.runs)) / of(medians(b.runs))
}

// values returns a cell with the median of each sample.
func values(samples []sample, format string, of func(figure) float64) string {
	var texts []string
	for _, s := range samples {
		switch {
		case s.isMeasured():
			texts = append(texts, fmt.Sprintf(format, of(medians(s.runs))))
		case errors.Is(s.err, errTooSlow):
			texts = append(texts, "too slow")
		case s.err != nil:
			texts = append(texts, "failed")
		default:
			texts = append(texts, "-")
		}
	}
	return strings.Join(texts, " → ")
}

// quotients returns a cell with the ratio of each sample to the base of the same size.
func quotients(samples, bases []sample, of func(figure) float64) string {
	var texts []string
	for i, s := range samples {
		text := "-"
		if q := quotient(s, bases[i], of); q > 0 {
			text = fmt.Sprintf("%.3f", q)
		}
		texts = append(texts, text)
	}
	return strings.Join(texts, " → ")
}

func markdownRow(cells ...string) string { return "| " + strings.Join(cells, " | ") + " |\n" }

// markdownTable returns a table whose columns after the first have numbers.
func markdownTable(rows string, titles ...string) string {
	return markdownRow(titles...) + "|---|" + strings.Repeat("---:|", len(titles)-1) + "\n" + rows
}

func (r result) growthRow() string {
	growth := "-"
	switch g := r.growth(); {
	case g > growthLimit:
		growth = fmt.Sprintf("**%.1f ×**", g)
	case g > 0 && len(r.own) > 1:
		growth = fmt.Sprintf("%.1f ×", g)
	}
	return markdownRow(r.String(), values(r.own, "%.2f", cpuSeconds), growth, values(r.own, "%.2f", wallSeconds),
		values(r.own, "%.0f", mebibytes), values(r.own, "%.0f", kilobytes))
}

func growthTable(results []result) string {
	var rows string
	for _, r := range results {
		rows += r.growthRow()
	}
	return markdownTable(rows, "command", "CPU time, s", "growth", "time, s", "memory, MiB", "sent, kB")
}

// ratioTable compares each command with the one that its field against names, if that was measured too.
func ratioTable(results []result) string {
	var rows string
	for _, r := range results {
		if i := slices.IndexFunc(results, func(base result) bool { return base.String() == r.against }); i >= 0 {
			rows += markdownRow(r.String()+", against "+r.against,
				quotients(r.own, results[i].own, cpuSeconds), quotients(r.release, results[i].release, cpuSeconds))
		}
	}
	if rows == "" {
		return ""
	}
	return "\n" + markdownTable(rows, "commands", "ratio of the CPU times", "the same in the release")
}

// releaseTable compares the commands with those of the release.
func releaseTable(results []result) string {
	var rows string
	for _, r := range results {
		if len(r.release) > 0 && !errors.Is(r.release[0].err, errMissing) {
			rows += markdownRow(r.String(), values(r.release, "%.2f", cpuSeconds),
				quotients(r.own, r.release, cpuSeconds), quotients(r.own, r.release, mebibytes),
				quotients(r.own, r.release, kilobytes))
		}
	}
	if rows == "" {
		return ""
	}
	return "\n" + markdownTable(rows, "against the release", "its CPU time, s", "CPU time", "memory", "bytes sent")
}
