package readers

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"gyrum.ai/internal/util/lazy"
)

// This file keeps the results of tests that can depend on any file of a service: a failure that hides whether a change is right, and a new
// warning. Every apply repeats such a test, until it has neither.

var (
	// warningMark matches the label of a warning, and clashing an objection that makes sense only after one.
	warningMark = lazy.Regexp(`(?i)\bwarn(ing)?\b`)
	clashing    = lazy.Regexp(`(?i)conflict|overlap|overrid|redefin|\bnever\b|does not exist`)
	// circumstantial matches what a copy without a network causes, and what Caddy reports about every site without TLS.
	circumstantial = lazy.Regexp(`(?i)resolv|OCSP|unreachable|requires TLS`)
	quoted         = lazy.Regexp(`["']([^"']+)["']`)
)

// openTest is a test that has failed without the change too, or has passed with new warnings.
type openTest struct {
	*Test
	warnings []string
}

// warningsIn returns the lines in which a test that passes objects to something.
func warningsIn(output string) (warnings []string) {
	for line := range strings.Lines(output) {
		m := mention{rest: warningMark().ReplaceAllString(line, "")}
		isMarked := m.rest != line
		objects := ignoring().MatchString(m.statement()) || isMarked && (m.objects() || clashing().MatchString(m.statement()))
		if objects && !harmless().MatchString(line) && !circumstantial().MatchString(m.statement()) {
			warnings = append(warnings, line)
		}
	}
	return warnings
}

// NoteOpen keeps the open ones among some tests that have not refused a change. It runs those that warn also without the change.
func (a *Apply) NoteOpen(ctx context.Context, tests []*Test, changes []PathChange) error {
	var open []openTest
	var warning, unchanged []*Test
	for _, test := range tests {
		switch {
		case test.service.Inspection != "":
		case test.before.Failed:
			open = append(open, openTest{Test: test})
		case len(warningsIn(test.remarks)) > 0:
			warning = append(warning, test)
			unchanged = append(unchanged, &Test{service: test.service, paths: test.paths})
		}
	}
	failures, err := a.survey.runTests(ctx, unchanged, withoutChanges(changes), a.preview)
	if err != nil {
		return err
	}
	for _, f := range failures {
		f.test.remarks = f.Output
	}
	for i, test := range warning {
		added := newLines(warningsIn(unchanged[i].remarks), warningsIn(test.remarks))
		if len(added) > 0 {
			open = append(open, openTest{test, added})
		}
	}
	a.passing.Lock()
	defer a.passing.Unlock()
	a.open = append(a.open, open...)
	return nil
}

// isRepeated reports whether only a repetition of its test ends a complaint.
func (c complaint) isRepeated() bool { return c.From == fromFailedTest || c.From == fromNewWarning }

// openComplaints adds the complaints of this apply's open tests to the earlier ones. One failure stands for all of a service.
func (a *Apply) openComplaints(ctx context.Context, all []complaint) []complaint {
	for _, open := range a.open {
		name := open.service.Name
		files := slices.DeleteFunc(slices.Sorted(maps.Keys(open.paths)), func(file string) bool { return a.edited[file] == "" })
		if len(files) == 0 {
			continue
		}
		hasFailure := slices.ContainsFunc(all, func(c complaint) bool { return c.From == fromFailedTest && c.Service == name })
		if open.before.Failed && !hasFailure {
			all = append(all, a.untested(ctx, complaint{From: fromFailedTest, Service: name, Path: files[0]}, open.before))
		}
		for _, line := range open.warnings {
			m, isNamed := namesOf(files).in(line)
			if isNamed && ignoring().MatchString(m.statement()) {
				continue // heardFromTests has it
			}
			if !isNamed {
				m.file = a.survey.likelySubject(line, files)
			}
			c := complaint{From: fromNewWarning, Service: name, Message: a.survey.keyedDigest(identity(line))}
			all = limited(all, m.file, func() complaint { return a.complaintOf(ctx, c, name, m, line) })
		}
	}
	return all
}

// untested gives the complaint about an untested change the first error of its test.
func (a *Apply) untested(ctx context.Context, c complaint, failed Outcome) complaint {
	message := failed.Text
	if lines := errorLines(failed.Output); len(lines) > 0 {
		message = lines[0]
	}
	c = a.complaintOf(ctx, c, c.Service, mention{file: c.Path}, message)
	c.Text = fmt.Sprintf("the change of %s has not passed its test; correct the error, and apply again to repeat the test: %s", c.Path, c.Text)
	return c
}

// likelySubject returns the last of some files that has what a message quotes, or else the first one.
func (s *Survey) likelySubject(message string, files []string) string {
	for _, quote := range quoted().FindAllStringSubmatch(message, -1) {
		for _, file := range slices.Backward(files) {
			if strings.Contains(string(diskFiles{s.host}.Read(file)), quote[1]) {
				return file
			}
		}
	}
	return files[0]
}

// repeatTests runs the open tests of this apply and of earlier ones on the files as they are, and returns the complaints that remain.
func (a *Apply) repeatTests(ctx context.Context, recorded []complaint) (all []complaint) {
	s := a.survey
	isSettled := func(c complaint) bool { return !c.isRepeated() || s.undoing && a.edited[c.Path] != "" }
	due := a.openComplaints(ctx, slices.DeleteFunc(slices.Clone(recorded), isSettled))
	if s.undoing {
		return due
	}
	var touched []Touched
	for _, c := range due {
		touched = append(touched, Touched{Path: c.Path, Resource: c.Resource})
	}
	tests := s.TestsOf(ctx, touched)
	failures, err := s.runTests(ctx, tests, nil, a.preview)
	if err != nil {
		return due // nothing is known to be corrected
	}
	for _, c := range due {
		at := slices.IndexFunc(tests, func(t *Test) bool { return t.service.Name == c.Service && t.Reads(c.Path) })
		if at < 0 {
			continue
		}
		failed := slices.IndexFunc(failures, func(f failure) bool { return f.test == tests[at] })
		isSame := func(line string) bool { return s.keyedDigest(identity(line)) == c.Message }
		switch {
		case failed >= 0 && c.From == fromFailedTest:
			all = append(all, a.untested(ctx, c, failures[failed].Outcome))
		case failed >= 0, c.From == fromNewWarning && slices.ContainsFunc(warningsIn(tests[at].remarks), isSame):
			all = append(all, c)
		}
	}
	return all
}
