// Package catalogtest reads the test cases of a catalog, and compares what a check found with what a case expects.
// A case names a tape (the recorded answers of a host) and lists the drift items that a check of that tape must find:
//
//	tape: web-1.jsonl
//	expect:
//	  - {verb: install, id: "package:nginx"}
//
// Package tape plays the tape. This package knows neither tapes nor plugins.
package catalogtest

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/internal/tree"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
)

// Dir is the folder of a catalog that holds its cases. Each case is one YAML file.
const Dir = "tests"

// maxCase is the largest size of a case's file, in bytes.
const maxCase = 1 << 20

// Case is one test of a catalog.
type Case struct {
	// Name is the file's name without .yaml.
	Name string `json:"-"`
	// File is the path of the case's file.
	File string `json:"-"`
	// Format is the version of the file's format. Zero means 1.
	Format int `json:"format"`
	// Tape is the tape's path, relative to the folder of the cases.
	Tape string `json:"tape"`
	// Host is the host record to check. When it is empty, the check uses the host that the tape was recorded on.
	Host string `json:"host"`
	// Only and Skip select resources, like the flags of gyrum check. When both are empty, the tape's own selection
	// counts.
	Only []string `json:"only"`
	Skip []string `json:"skip"`
	// Expect lists the items that the check must find, in the order of execution. It is nil when the case was not
	// filled in yet.
	Expect []Expected `json:"expect"`
}

// Expected is one drift item that the check must find.
type Expected struct {
	Verb drift.Verb `json:"verb"`
	ID   string     `json:"id"`
	// Severity is drift when the file does not set it.
	Severity drift.Severity `json:"severity"`
	Blocked  bool           `json:"blocked"`
	// Reason and Params are compared only when the file sets them.
	Reason string          `json:"reason"`
	Params json.RawMessage `json:"params"`
}

// Names returns the names of a catalog's cases, sorted. A catalog without the folder has no cases.
func Names(cat string) ([]string, error) {
	list, err := os.ReadDir(filepath.Join(cat, Dir))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	var names []string
	for _, e := range list {
		if name := tree.Stem(e.Name()); tree.IsYAML(e.Name()) && !e.IsDir() {
			if slices.Contains(names, name) {
				return nil, fmt.Errorf("%[1]s.yaml and %[1]s.yml both exist; delete one of the two files", filepath.Join(cat, Dir, name))
			}
			names = append(names, name)
		}
	}
	return names, err
}

// Read reads one case of a catalog.
func Read(cat, name string) (*Case, error) {
	c := &Case{Name: name, File: filepath.Join(cat, Dir, tree.Locate(os.DirFS(filepath.Join(cat, Dir)), name+tree.Extension))}
	info, err := os.Stat(c.File)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() || info.Size() > maxCase {
		return nil, fmt.Errorf("%s: a case is a regular file of at most %d bytes", c.File, maxCase)
	}
	raw, err := os.ReadFile(c.File)
	if err != nil {
		return nil, err
	}
	return c, c.parse(raw)
}

func (c *Case) parse(raw []byte) error {
	doc, findings := catalog.Document(c.File, raw)
	if len(findings) > 0 {
		return errors.New(findings[0].String())
	}
	if err := drift.CheckFormat(doc, "format", 1); err != nil {
		return fmt.Errorf("%s: %w", c.File, err)
	}
	if _, err := catalog.DecodeYAML(c.File, raw, c); err != nil {
		return err
	}
	if c.Tape == "" {
		return fmt.Errorf("%s: it names no tape; add tape: with a path relative to this file", c.File)
	}
	for i, e := range c.Expect {
		switch {
		case e.ID == "" || !slices.Contains(drift.Verbs(), e.Verb):
			return fmt.Errorf("%s: expect[%d]: an item needs an id and a verb, one of %v", c.File, i, drift.Verbs())
		case e.Severity == "":
			c.Expect[i].Severity = drift.SeverityDrift
		case !slices.Contains([]drift.Severity{drift.SeverityDrift, drift.SeverityWarn, drift.SeverityError}, e.Severity):
			return fmt.Errorf("%s: expect[%d]: severity is drift, warn or error", c.File, i)
		}
	}
	return nil
}

// TapePath returns the path of the case's tape, relative to the catalog.
func (c *Case) TapePath() string {
	return filepath.Join(Dir, filepath.FromSlash(c.Tape))
}

// Difference is an item that was expected and not found, found and not expected, or found with other details.
type Difference struct {
	// Want and Got describe an item in one line. One of them is empty when there is no such item.
	Want string `json:"want,omitempty"`
	Got  string `json:"got,omitempty"`
}

// Compare returns the differences between what the case expects and what a check found, item by item.
func (c *Case) Compare(found drift.Summary) []Difference {
	var out []Difference
	for i := range max(len(c.Expect), len(found.Items)) {
		switch {
		case i >= len(found.Items):
			out = append(out, Difference{Want: c.Expect[i].words()})
		case i >= len(c.Expect):
			out = append(out, Difference{Got: expected(found.Items[i]).words()})
		case !c.Expect[i].matches(found.Items[i]):
			out = append(out, Difference{Want: c.Expect[i].words(), Got: c.Expect[i].withDetailOf(found.Items[i]).words()})
		}
	}
	return out
}

// matches reports whether a found item is as expected.
func (e Expected) matches(l drift.SummaryLine) bool {
	return e.Verb == l.Verb && e.ID == l.ID && e.Severity == l.Severity && e.Blocked == l.Blocked &&
		(e.Reason == "" || e.Reason == l.Reason) && (len(e.Params) == 0 || sameParams(e.Params, l.Params))
}

func sameParams(a, b json.RawMessage) bool {
	if len(b) == 0 {
		b = json.RawMessage("{}")
	}
	ca, errA := canonical.Transform(a)
	cb, errB := canonical.Transform(b)
	return errA == nil && errB == nil && bytes.Equal(ca, cb)
}

// withDetailOf returns a found item with only as much detail as the expectation has, so that the two can be compared
// by eye.
func (e Expected) withDetailOf(l drift.SummaryLine) Expected {
	got := expected(l)
	if len(e.Params) > 0 {
		got.Params = l.Params
	}
	return got
}

func expected(l drift.SummaryLine) Expected {
	return Expected{Verb: l.Verb, ID: l.ID, Severity: l.Severity, Blocked: l.Blocked, Reason: l.Reason}
}

func (e Expected) words() string {
	words := []string{string(e.Verb), e.ID}
	if e.Severity != drift.SeverityDrift {
		words = append(words, string(e.Severity))
	}
	if e.Blocked {
		words = append(words, "blocked")
	}
	if e.Reason != "" {
		words = append(words, e.Reason)
	}
	if len(e.Params) > 0 {
		words = append(words, string(e.Params))
	}
	return strings.Join(words, " ")
}
