package catalogtest

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"os"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/drift"
)

// Update writes the items that a check found into the case's file, as its new expectation. The other fields stay as they are.
func (c *Case) Update(found drift.Summary) error {
	raw, err := os.ReadFile(c.File)
	if err != nil {
		return err
	}
	changed, err := catalog.SetFields(raw, string(expectation(found)))
	if err != nil {
		return fmt.Errorf("%s: %w", c.File, err)
	}
	return os.WriteFile(c.File, changed, 0o644)
}

// Add writes a new case for a tape in the same folder. host may be empty: the case then uses the host of the tape.
func Add(file, host, tape string, found drift.Summary) error {
	f, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return err
	}
	head := "tape: " + quote(tape) + "\n"
	if host != "" {
		head += "host: " + quote(host) + "\n"
	}
	_, err = f.Write(append([]byte(head), expectation(found)...))
	return cmp.Or(err, f.Close())
}

// expectation returns the items as YAML.
func expectation(found drift.Summary) []byte {
	var b bytes.Buffer
	if len(found.Items) == 0 {
		b.WriteString("expect: [] # in sync\n")
		return b.Bytes()
	}
	b.WriteString("expect:\n")
	for _, l := range found.Items {
		fmt.Fprintf(&b, "  - verb: %s\n    id: %s\n", l.Verb, quote(l.ID))
		if l.Severity != drift.SeverityDrift {
			fmt.Fprintf(&b, "    severity: %s\n", l.Severity)
		}
		if l.Blocked {
			b.WriteString("    blocked: true\n")
		}
		if l.Reason != "" {
			fmt.Fprintf(&b, "    reason: %s\n", quote(l.Reason))
		}
	}
	return b.Bytes()
}

// quote returns a string in double quotes. The escapes of JSON are valid in YAML.
func quote(s string) string {
	raw, err := json.Marshal(s)
	if err != nil {
		return `""`
	}
	return string(raw)
}
