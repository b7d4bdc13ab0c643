package filter

import (
	"errors"
	"math"
	"strings"
	"time"
)

// This file parses the durations that users write in flags and filters.

var errNoTime = errors.New("write a number with a unit, such as 90s, 30m, 2h or 1d12h")

// ParseDuration is time.ParseDuration with optional days, of 24 hours each, at the front.
func ParseDuration(s string) (time.Duration, error) {
	days, rest, hasDays := strings.Cut(s, "d")
	if !hasDays {
		d, err := time.ParseDuration(s)
		if err != nil {
			return 0, errNoTime
		}
		return d, nil
	}
	hours, err := time.ParseDuration(days + "h")
	var more time.Duration
	if err == nil && rest != "" {
		more, err = time.ParseDuration(rest)
	}
	if err != nil || strings.Trim(days, "0123456789.") != "" || strings.ContainsAny(rest, "+-") || hours > (math.MaxInt64-more)/24 {
		return 0, errNoTime
	}
	return 24*hours + more, nil
}
