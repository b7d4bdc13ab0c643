package envfile

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// maxAssignment is the longest NAME=value, with its NUL, that execve(2) accepts (MAX_ARG_STRLEN).
const maxAssignment = 128 << 10

// Write returns a file that systemd reads back as exactly these variables. They are sorted by name, so that the same
// variables always have the same bytes. An error names the variable and never contains its value.
func Write(vars map[string]string) ([]byte, error) {
	var out bytes.Buffer
	for _, name := range slices.Sorted(maps.Keys(vars)) {
		value := vars[name]
		if err := Check(name, value); err != nil {
			return nil, err
		}
		out.WriteString(name)
		out.WriteByte('=')
		out.WriteString(Quote(value))
		out.WriteByte('\n')
	}
	if out.Len() > MaxSize {
		return nil, errors.New("the variables exceed the environment size limit (2 MiB)")
	}
	return out.Bytes(), nil
}

// Check returns the reason why a variable cannot be written, or nil if it can. The error names the variable and never
// contains its value.
func Check(name, value string) error {
	switch {
	case !ValidName(name):
		return fmt.Errorf("%q is not a variable name: use letters, digits and _, not beginning with a digit", name)
	case !ValidText(value):
		return fmt.Errorf("the value of %s has bytes that systemd refuses: it must be UTF-8 without NUL and noncharacters", name)
	case len(name)+len(value)+2 > maxAssignment:
		return fmt.Errorf("the value of %s exceeds the size limit for a variable (128 KiB)", name)
	}
	return nil
}

// Quote returns a simple value as it is and any other value in double quotes. Inside the quotes,
// both systemd and a shell take everything literally except the four characters that are escaped.
func Quote(value string) string {
	if !strings.ContainsFunc(value, needsQuotes) {
		return value
	}
	return `"` + escaper.Replace(value) + `"`
}

func needsQuotes(r rune) bool {
	plain := r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune("_./:@%+,-", r)
	return !plain
}

var escaper = strings.NewReplacer(`"`, `\"`, `\`, `\\`, "`", "\\`", "$", `\$`)
