// Package suggest finds the name that a person most likely meant, for "did you mean" hints:
//
//	suggest.Nearest("chekc", []string{"check", "apply"}) // "check"
package suggest

import "strings"

// Nearest returns the candidate that is closest to name, or "" when none is close enough. It allows one edit for every
// three letters, and at least one. Two swapped neighbours count as one edit, and so does a missing end of a longer
// word. Upper and lower case do not matter. Of equally close candidates it returns the first.
func Nearest(name string, candidates []string) string {
	n := fold(name)
	limit := max(len(n)/3, 1)
	best, least := "", limit+2
	for _, c := range candidates {
		f := fold(c)
		if d := distance(n, f, limit); d <= limit && d < least && d < len(f) && max(len(n), len(f)) > 2 {
			best, least = c, d
		}
		if len(n) >= 4 && len(f) > len(n) {
			if d := distance(n, f[:len(n)], limit); d <= limit && d+1 < least {
				best, least = c, d+1
			}
		}
	}
	return best
}

func fold(s string) []rune { return []rune(strings.ToLower(s)) }

// distance returns the number of edits between two words (optimal string alignment: insert, delete, replace, swap
// neighbours). It returns limit+1 early when the lengths alone differ by more than limit.
func distance(a, b []rune, limit int) int {
	if len(a)-len(b) > limit || len(b)-len(a) > limit {
		return limit + 1
	}
	before, last, row := make([]int, len(b)+1), make([]int, len(b)+1), make([]int, len(b)+1)
	for j := range last {
		last[j] = j
	}
	for i := range a {
		row[0] = i + 1
		for j := range b {
			cost := 1
			if a[i] == b[j] {
				cost = 0
			}
			row[j+1] = min(last[j+1]+1, row[j]+1, last[j]+cost)
			if i > 0 && j > 0 && a[i] == b[j-1] && a[i-1] == b[j] {
				row[j+1] = min(row[j+1], before[j-1]+1)
			}
		}
		before, last, row = last, row, before
	}
	return last[len(b)]
}
