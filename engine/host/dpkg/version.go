package dpkg

import (
	"cmp"
	"strconv"
	"strings"

	"gyrum.ai/internal/record/fault"
)

// Compare returns -1, 0 or 1 for the order of two versions, as dpkg orders them (deb-version(7)). A tilde sorts
// before everything, even before the end. Letters sort before other characters. Digits compare as numbers. The error
// for an invalid version is a fault with the code invalid.
func Compare(a, b string) (int, error) {
	x, err := parseVersion(a)
	if err != nil {
		return 0, err
	}
	y, err := parseVersion(b)
	if err != nil {
		return 0, err
	}
	return cmp.Or(
		cmp.Compare(x.epoch, y.epoch), comparePart(x.upstream, y.upstream), comparePart(x.revision, y.revision),
	), nil
}

type version struct {
	epoch              int
	upstream, revision string
}

// parseVersion splits [epoch:]upstream[-revision].
func parseVersion(s string) (version, error) {
	var v version
	rest := s
	if epoch, after, ok := strings.Cut(s, ":"); ok {
		n, err := strconv.ParseUint(epoch, 10, 31)
		if err != nil || strings.HasPrefix(epoch, "+") {
			return v, fault.New(fault.Invalid, "%q is not a Debian version: the part before the colon must be a number", s)
		}
		v.epoch, rest = int(n), after
	}
	v.upstream = rest
	if i := strings.LastIndexByte(rest, '-'); i >= 0 {
		v.upstream, v.revision = rest[:i], rest[i+1:]
		if v.revision == "" {
			return v, fault.New(fault.Invalid, "%q is not a Debian version: nothing follows the last hyphen", s)
		}
	}
	if v.upstream == "" {
		return v, fault.New(fault.Invalid, "%q is not a Debian version: write it as dpkg shows it, such as 1:2.0-1", s)
	}
	for _, part := range []struct{ text, extra string }{{v.upstream, ".-+~:"}, {v.revision, ".+~"}} {
		for i := 0; i < len(part.text); i++ {
			if c := part.text[i]; !isDigit(c) && !isAlpha(c) && strings.IndexByte(part.extra, c) < 0 {
				return v, fault.New(fault.Invalid, "%q is not a Debian version: %q is not allowed in one", s, string(rune(c)))
			}
		}
	}
	return v, nil
}

// comparePart compares an upstream version or a revision. It compares runs of non-digits and runs of digits in turn.
func comparePart(a, b string) int {
	for a != "" || b != "" {
		for (a != "" && !isDigit(a[0])) || (b != "" && !isDigit(b[0])) {
			if c := cmp.Compare(order(a), order(b)); c != 0 {
				return c
			}
			// The weights are equal, so both sides begin with the same non-digit.
			a, b = a[1:], b[1:]
		}
		x, y := digits(&a), digits(&b)
		if c := cmp.Or(cmp.Compare(len(x), len(y)), cmp.Compare(x, y)); c != 0 {
			return c
		}
	}
	return 0
}

// order returns the weight of the first character of s.
func order(s string) int {
	switch {
	case s == "" || isDigit(s[0]):
		return 0
	case s[0] == '~':
		return -1
	case isAlpha(s[0]):
		return int(s[0])
	}
	return int(s[0]) + 256
}

// digits removes the leading digits from s and returns them without leading zeros.
func digits(s *string) string {
	i := len(*s) - len(strings.TrimLeft(*s, "0123456789"))
	d := strings.TrimLeft((*s)[:i], "0")
	*s = (*s)[i:]
	return d
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }
func isAlpha(c byte) bool { return 'a' <= c|0x20 && c|0x20 <= 'z' }
