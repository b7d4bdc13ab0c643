package passwd

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Shadow is a line of shadow. The zero value sets no limits.
type Shadow struct {
	Name string
	// Hash begins with ! if the password is locked.
	Hash string
	// Changed is the day of the last change of the password. Day 0 demands a change at the next login.
	Changed Days
	Aging   Aging
	// Expires is the first day on which the account cannot be used.
	Expires Days
}

// Locked reports whether the password is locked.
func (s Shadow) Locked() bool { return strings.HasPrefix(s.Hash, "!") }

// Expired reports whether the account has expired at a time.
func (s Shadow) Expired(now time.Time) bool { return s.Expires.Set && Day(now) >= s.Expires.N }

// Aging has the limits on the age of a password.
type Aging struct{ Min, Max, Warn, Inactive Days }

// String returns the four fields as the file has them.
func (a Aging) String() string { return fmt.Sprintf("%s:%s:%s:%s", a.Min, a.Max, a.Warn, a.Inactive) }

// Days is a period, or a date that is counted from 1970-01-01. An empty field and a negative number are not set.
type Days struct {
	N   int64
	Set bool
}

const secondsPerDay = 24 * 60 * 60

// Day returns the number of the day that has a time.
func Day(t time.Time) int64 { return t.Unix() / secondsPerDay }

// String returns the number, or "" if it is not set.
func (d Days) String() string {
	if !d.Set {
		return ""
	}
	return strconv.FormatInt(d.N, 10)
}

// Date returns the day as YYYY-MM-DD, or "" if it is not set.
func (d Days) Date() string {
	if !d.Set {
		return ""
	}
	return time.Unix(d.N*secondsPerDay, 0).UTC().Format(time.DateOnly)
}

// ParseShadows returns the entries of a shadow file.
func ParseShadows(text string) ([]Shadow, error) { return parseFile(text, parseShadow) }

// FindShadow returns the first entry of a user in a shadow file. Its Name is empty if there is none. It returns an error only if that
// user's line is malformed.
func FindShadow(text, name string) (Shadow, error) {
	for line := range strings.SplitSeq(text, "\n") {
		if isEntryOf(line, name) {
			return parseShadow(line)
		}
	}
	return Shadow{}, nil
}

// parseShadow accepts a line whose last fields are missing, as in the old form of the file.
func parseShadow(line string) (Shadow, error) {
	fields := strings.Split(line, ":")
	if fields[0] == "" || len(fields) < 2 {
		return Shadow{}, errNoName
	}
	s := Shadow{Name: fields[0], Hash: fields[1]}
	numbers := fields[2:]
	for i, days := range []*Days{&s.Changed, &s.Aging.Min, &s.Aging.Max, &s.Aging.Warn, &s.Aging.Inactive, &s.Expires} {
		if i >= len(numbers) || numbers[i] == "" {
			continue
		}
		n, err := strconv.ParseInt(numbers[i], 10, 40) // the seconds of any such day fit into 64 bits
		if err != nil {
			return Shadow{}, fmt.Errorf("its field %d is not a number of days", i+3)
		}
		if n >= 0 {
			*days = Days{N: n, Set: true}
		}
	}
	return s, nil
}
