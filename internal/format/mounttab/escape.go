package mounttab

import (
	"fmt"
	"strconv"
	"strings"
)

// Escape encodes a field of fstab.
func Escape(field string) string {
	var b strings.Builder
	for i, c := range []byte(field) {
		startsComment := c == '#' && i == 0
		if c <= ' ' || c == '\\' || startsComment {
			fmt.Fprintf(&b, `\%03o`, c)
		} else {
			b.WriteByte(c)
		}
	}
	return b.String()
}

// unescape decodes the octal escapes in a field of either table.
func unescape(field string) string {
	if !strings.Contains(field, `\`) {
		return field
	}
	var b strings.Builder
	for i := 0; i < len(field); i++ {
		c := field[i]
		if c == '\\' && i+3 < len(field) {
			n, err := strconv.ParseUint(field[i+1:i+4], 8, 8)
			if err == nil {
				c = byte(n)
				i += 3
			}
		}
		b.WriteByte(c)
	}
	return b.String()
}
