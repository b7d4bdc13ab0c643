package readers

import (
	"context"
	"maps"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/backend/sysctl"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/livestate"
	"gyrum.ai/internal/util/lazy"
)

// This file remembers which tests the changes of an apply have passed.

// Passed returns the names of the tests and validators, such as "nginx -t", whose last run for each
// change has passed.
func (a *Apply) Passed() []string {
	a.passing.Lock()
	defer a.passing.Unlock()
	return slices.DeleteFunc(slices.Sorted(maps.Keys(a.results)), func(n string) bool { return len(a.results[n]) > 0 })
}

func (a *Apply) noteResult(name string, passed bool, subjects ...string) {
	a.passing.Lock()
	defer a.passing.Unlock()
	a.results[name] = slices.DeleteFunc(a.results[name], func(s string) bool { return slices.Contains(subjects, s) })
	if !passed {
		a.results[name] = append(a.results[name], subjects...)
	}
}

// noteTests records the results of some tests. One with a note has not run, or has failed without the change too.
func (a *Apply) noteTests(ctx context.Context, tests []*Test, refusals []Refusal, notes []Note) {
	for _, test := range tests {
		if _, hasCommand := a.survey.commandOf(test); !hasCommand {
			continue
		}
		isRefused := slices.ContainsFunc(refusals, func(r Refusal) bool { return r.Test == test })
		isExcused := slices.ContainsFunc(notes, func(n Note) bool { return n.Test == test })
		command := strings.TrimSuffix(strings.TrimSuffix(test.service.Test, " >/dev/null"), " $SSHD_OPTS")
		// An inspection has a remark if its program has objected to a file, or has judged none.
		hasRemark := test.service.Inspection != "" && test.remarks != ""
		isUnread := test.Reads(sysctl.ConfPath) && a.survey.bootMissesSysctlConf(ctx)
		provesNothing := isExcused || hasRemark || isUnread
		name := nameOfTest(command, "the test of "+test.service.Name)
		a.noteResult(name, !isRefused && !provesNothing, slices.Collect(maps.Keys(test.paths))...)
	}
}

// noteValidators is noteTests for the validators of some resources.
func (a *Apply) noteValidators(validators []*drift.Resource, refusals []Refusal, notes []Note) {
	for _, res := range validators {
		isRefused := slices.ContainsFunc(refusals, func(r Refusal) bool { return r.Resource == res.ID })
		isExcused := slices.ContainsFunc(notes, func(n Note) bool { return n.Resource == res.ID })
		name := "Compose's validation"
		if !livestate.IsProject(res) {
			argv, err := validatorLine(res)
			if err != nil || len(argv) == 0 {
				continue
			}
			_, subject, _ := strings.Cut(res.ID, ":")
			name = nameOfTest(commandText(argv), "the validator of "+path.Base(subject))
		}
		a.noteResult(name, !isRefused && !isExcused, res.ID)
	}
}

// commandText returns a validator as its manifest has it, without the program's directory.
func commandText(argv []string) string {
	if isScript := len(argv) == 3 && argv[1] == "-c" && path.Base(argv[0]) == "sh"; isScript {
		argv = strings.Split(argv[2], " ")
	}
	return strings.Join(append([]string{path.Base(argv[0])}, argv[1:]...), " ")
}

// plainCommand matches a command line that is short enough to name its test.
var plainCommand = lazy.Regexp(`^[\w. -]{1,24}$`)

func nameOfTest(command, otherwise string) string {
	if plainCommand().MatchString(command) {
		return command
	}
	return otherwise
}
