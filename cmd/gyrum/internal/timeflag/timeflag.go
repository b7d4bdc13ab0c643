// Package timeflag lets the flags that take a duration also take days.
package timeflag

import (
	"errors"
	"math"
	"strings"
	"time"

	"github.com/spf13/pflag"
)

var errNoTime = errors.New("write a number with a unit, such as 90s, 30m, 2h or 1d12h")

// AllowDays extends all duration flags of a set. Call it before the set is parsed.
func AllowDays(flags *pflag.FlagSet) {
	flags.VisitAll(func(f *pflag.Flag) {
		if f.Value.Type() != "duration" {
			return
		}
		if f.Value = (withDays{f.Value}); f.DefValue == "0s" {
			f.DefValue = "0" // help omits 0s only for pflag's own type
		}
	})
}

type withDays struct{ pflag.Value }

// Set sets the value from the command line.
func (v withDays) Set(s string) error {
	d, err := parse(s)
	if err != nil {
		return err
	}
	return v.Value.Set(d.String())
}

// parse is time.ParseDuration with optional days, of 24 hours each, at the front.
func parse(s string) (time.Duration, error) {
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
