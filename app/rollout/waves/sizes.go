package waves

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Ends returns how many of some hosts have changed after each wave. sizes has those counts as
// numbers, or as shares such as 10%. The first wave has at least first hosts.
func Ends(sizes []string, hosts, first int) ([]int, error) {
	var ends []int
	done := 0
	for _, size := range sizes {
		share, isPercent := strings.CutSuffix(size, "%")
		n, err := strconv.Atoi(share)
		isTooLarge := isPercent && n > 100
		if err != nil || n < 1 || isTooLarge {
			return nil, fmt.Errorf("%q is not the size of a wave; "+
				"write a number of hosts from 1, or a percentage from 1%% to 100%%", size)
		}

		if isPercent {
			n = (n*hosts + 99) / 100
		}
		n = max(n, first)
		if n > done && n < hosts {
			ends = append(ends, n)
			done = n
		}
	}

	if len(sizes) == 0 || sizes[len(sizes)-1] != "100%" {
		complete := append(slices.Clip(sizes), "100%")
		return nil, fmt.Errorf("the last wave has to be 100%%, as in %s", strings.Join(complete, ","))
	}
	return append(ends, hosts), nil
}

// Split cuts hosts after each of the counts in ends. It omits the last wave, which has the other hosts.
func Split(hosts []string, ends []int) (waves [][]string) {
	done := 0
	for _, end := range slices.Sorted(slices.Values(ends)) {
		if end > done && end < len(hosts) {
			waves = append(waves, hosts[done:end])
			done = end
		}
	}
	return waves
}
