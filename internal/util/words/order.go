package words

import (
	"cmp"
	"strings"
)

// CompareNames orders names as people do, with numbers by their value: web-7 precedes web-105. It
// returns 0 only for equal names.
func CompareNames(a, b string) int {
	for x, y := a, b; ; {
		if x == "" || y == "" {
			return cmp.Or(cmp.Compare(len(x), len(y)), strings.Compare(a, b))
		}

		m, n := leadingDigits(x), leadingDigits(y)
		if m == 0 || n == 0 {
			if x[0] != y[0] {
				return cmp.Compare(x[0], y[0])
			}
			x, y = x[1:], y[1:]
			continue
		}

		first, second := strings.TrimLeft(x[:m], "0"), strings.TrimLeft(y[:n], "0")
		if first != second {
			return cmp.Or(cmp.Compare(len(first), len(second)), strings.Compare(first, second))
		}
		x, y = x[m:], y[n:]
	}
}

func leadingDigits(text string) int {
	n := 0
	for n < len(text) && '0' <= text[n] && text[n] <= '9' {
		n++
	}
	return n
}
