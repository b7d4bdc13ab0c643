package filter_test

import (
	"maps"
	"slices"
	"testing"
	"time"

	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/internal/drift"
)

const ldapConfig = "directory:/etc/ldap/cn=config"

func hostWith(resources map[string]drift.State) *filter.Host {
	has := func(like func(string) bool) bool {
		return slices.ContainsFunc(slices.Collect(maps.Keys(resources)), like)
	}
	h := &filter.Host{Name: "web-1", Has: has}
	if resources != nil {
		h.Resources = maps.All(resources)
	}
	return h
}

var (
	installed = hostWith(map[string]drift.State{"package:nginx": {Word: "installed", Version: "1:1.26-3"},
		"package:curl": {}, ldapConfig: {Word: "present"}})
	absent     = hostWith(map[string]drift.State{"package:nginx": {Word: "absent"}})
	stateless  = hostWith(map[string]drift.State{"package:nginx": {}})
	undeclared = hostWith(map[string]drift.State{})
	unlisted   = hostWith(nil)
)

func TestWordsAskForStates(t *testing.T) {
	hosts := []*filter.Host{installed, absent, stateless, undeclared, unlisted}
	signs := map[filter.Answer]string{filter.Yes: "y", filter.No: "n", filter.Undecided: "?"}
	for words, want := range map[string]string{
		"package:nginx":                     "yyynn",
		"-package:nginx":                    "nnnyy",
		"package:nginx=installed":           "yn?n?",
		"-package:nginx=installed":          "ny?n?",
		"package:nginx=absent":              "ny?n?",
		"package:nginx=unknown":             "nnyny",
		"-package:nginx=unknown":            "yynnn",
		"package:nginx=1:1.26*":             "yn?n?",
		"package:nginx=*":                   "yy?n?",
		"package:*=installed":               "yn?n?",
		"-package:*=absent":                 "?n?n?",
		"-package:nowhere=installed":        "nnnn?",
		"package:nginx=installed host:db":   "nnnnn",
		"package:nginx=installed host:web*": "yn?n?",
		ldapConfig:                          "ynnnn",
		"-" + ldapConfig:                    "nyyyy",
		"directory:*=config":                "ynnnn",
		ldapConfig + "=present":             "ynnn?",
		"-file:/etc/a=b/c":                  "yyyyy",
	} {
		f, err := filter.Parse(words)
		if err != nil {
			t.Fatal(err)
		}

		f = f.WithStates(installed.Has)
		got := ""
		for _, h := range hosts {
			got += signs[f.Decide(h, time.Now())]
		}
		if got != want {
			t.Errorf("%s: got %s, want %s", words, got, want)
		}
	}
}

// A host of 0.11.0 compares a signed name exactly.
func TestExactNamesAreInLowerCase(t *testing.T) {
	if got := filter.Exact("WEB-1 -host:DB-* label.site=FRA"); got != "host:web-1 -host:db-* label.site=FRA" {
		t.Error(got)
	}
}

func FuzzStates(f *testing.F) {
	f.Add("package:ng*=inst*")
	f.Add(ldapConfig + "==")
	f.Fuzz(func(t *testing.T, word string) {
		plain, err := filter.Parse(word)
		negated, wrong := filter.Parse("-" + plain.String())
		if err != nil || wrong != nil || len(plain.Terms()) != 1 || plain.Terms()[0].Word != word || word[0] == '-' {
			return
		}

		plain, negated = plain.WithStates(installed.Has), negated.WithStates(installed.Has)
		for _, h := range []*filter.Host{installed, absent, stateless, undeclared, unlisted} {
			a, b := plain.Decide(h, time.Now()), negated.Decide(h, time.Now())
			if a == filter.Yes && b == filter.Yes || (a == filter.Undecided) != (b == filter.Undecided) {
				t.Errorf("%q is answered with %d, and its negation with %d", word, a, b)
			}
		}
	})
}
