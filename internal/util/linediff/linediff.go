// Package linediff finds what two sequences of lines or words have in common. It uses the algorithm of Myers, whose cost depends on
// the number of differences and hardly on the length.
package linediff

import "slices"

// maxDistance is the number of removed and added lines that one search covers. Its record then takes 8 MiB.
const maxDistance = 2048

// Hunk replaces the lines old[From:To] by edited[NewFrom:NewTo].
type Hunk struct {
	From, To       int
	NewFrom, NewTo int
}

// Hunks returns the replacements that turn one sequence into another, in order. At least one common line lies between two of them.
// They are minimal if they have at most 2,048 lines, not counting those that only one sequence has.
func Hunks(old, edited []string) []Hunk {
	var hunks []Hunk
	var from, newFrom int
	for at, newAt := range append(Kept(old, edited), len(edited)) {
		if newAt < 0 {
			continue
		}
		if at > from || newAt > newFrom {
			hunks = append(hunks, Hunk{From: from, To: at, NewFrom: newFrom, NewTo: newAt})
		}
		from, newFrom = at+1, newAt+1
	}
	return hunks
}

// Kept returns for each old line its index among the edited ones, or -1 if Hunks replaces it.
func Kept(old, edited []string) []int {
	kept := slices.Repeat([]int{-1}, len(old))
	head, tail := CommonEnds(old, edited)
	for i := range head {
		kept[i] = i
	}
	for i := 1; i <= tail; i++ {
		kept[len(old)-i] = len(edited) - i
	}
	match(old[head:len(old)-tail], edited[head:len(edited)-tail], func(i, j int) { kept[head+i] = head + j })
	return kept
}

// CommonEnds returns how many elements two sequences share at their beginning, and how many of the others at their end.
func CommonEnds[T comparable](a, b []T) (head, tail int) {
	shorter := min(len(a), len(b))
	for head < shorter && a[head] == b[head] {
		head++
	}
	for head+tail < shorter && a[len(a)-1-tail] == b[len(b)-1-tail] {
		tail++
	}
	return head, tail
}

// match calls keep with the indexes of each line of a common subsequence.
func match(a, b []string, keep func(i, j int)) {
	if len(a) == 0 || len(b) == 0 {
		return
	}
	whole := searchBackward(a, b)
	if whole.isComplete() {
		whole.walk(keep)
		return
	}

	// Most large differences are lines that the other side lacks. What remains without them is matched piece by piece.
	sharedA, indexesA := sharedLines(a, b)
	sharedB, indexesB := sharedLines(b, a)
	for len(sharedA) > 0 && len(sharedB) > 0 {
		piece := searchBackward(sharedA, sharedB)
		piece.walk(func(i, j int) { keep(indexesA[i], indexesB[j]) })
		sharedA, sharedB = sharedA[:len(sharedA)-piece.x], sharedB[:len(sharedB)-piece.y]
	}
}

// sharedLines returns the lines that also occur among others, and their indexes.
func sharedLines(lines, others []string) (shared []string, indexes []int) {
	occurs := make(map[string]bool, len(others))
	for _, line := range others {
		occurs[line] = true
	}
	for i, line := range lines {
		if occurs[line] {
			shared = append(shared, line)
			indexes = append(indexes, i)
		}
	}
	return shared, indexes
}

// search compares the ends of two sequences. The point (x, y) stands for the last x lines of a and the last y of b, and lies on the
// diagonal x-y.
type search struct {
	a, b []string
	// reach[d][i] is the largest x on the diagonal 2i-d at which the ends differ in at most d lines.
	reach [][]int32
	// x and y are the furthest point that was reached.
	x, y int
}

func searchBackward(a, b []string) *search {
	s := &search{a: a, b: b}
	for d := 0; d <= maxDistance && !s.isComplete(); d++ {
		row := make([]int32, d+1)
		for i := range row {
			x := 0
			if i < d {
				x = int(s.reach[d-1][i])
			}
			if i > 0 {
				x = max(x, int(s.reach[d-1][i-1])+1)
			}
			row[i] = int32(s.slide(x, 2*i-d))
		}
		s.reach = append(s.reach, row)
	}
	return s
}

func (s *search) isComplete() bool { return s.x == len(s.a) && s.y == len(s.b) }

// slide follows equal lines along a diagonal, and returns the x at which they end.
func (s *search) slide(x, diagonal int) int {
	lastX := min(len(s.a), len(s.b)+diagonal)
	for x < lastX && s.a[len(s.a)-1-x] == s.b[len(s.b)-1-x+diagonal] {
		x++
	}
	insideX := min(x, lastX)
	insideY := insideX - diagonal
	isFurthest := insideX >= 0 && insideY >= 0 && insideX+insideY > s.x+s.y
	if isFurthest {
		s.x, s.y = insideX, insideY
	}
	return x
}

// walk goes from the furthest point to the end of both sequences. Where it has a choice, it keeps a line, or else removes one.
func (s *search) walk(keep func(i, j int)) {
	d := len(s.reach) - 1
	for x, y := s.x, s.y; x > 0 && y > 0; {
		i, j := len(s.a)-x, len(s.b)-y
		switch {
		case s.a[i] == s.b[j]:
			keep(i, j)
			x, y = x-1, y-1
		case s.reaches(d-1, x-1, y):
			x, d = x-1, d-1
		default:
			y, d = y-1, d-1
		}
	}
}

// reaches reports whether the ends at a point differ in at most d lines.
func (s *search) reaches(d, x, y int) bool {
	if (x-y+d)%2 != 0 {
		d-- // a diagonal is visited at every second distance
	}
	i := (x - y + d) / 2
	return i >= 0 && i <= d && int(s.reach[d][i]) >= x
}
