package lock

import (
	"errors"
	"strings"
	"testing"

	"gyrum.ai/engine/plugin"
	"gyrum.ai/internal/drift"
)

// builtIn returns the plugin as part of a program whose reference build of file is 3/4, and whose one predecessor is 1/2.
func builtIn(i plugin.Info) plugin.Info {
	lineage := &plugin.Lineage{
		Reference: map[string]plugin.Build{"file": {Observe: digest("3"), Apply: digest("4")}},
		Released: []map[string]plugin.Build{{
			"file": {Release: "1.0", Observe: digest("1"), Apply: digest("2")},
			"env":  {Release: "1.0", Observe: digest("a"), Apply: digest("b")},
		}},
	}
	i.Lineage = func() *plugin.Lineage { return lineage }
	return i
}

func TestBuiltInTypesReplaceOnlyTheirPredecessors(t *testing.T) {
	pinned := func(o, a string) *Lock { return Make([]plugin.Info{info("file", o, a, stat, change)}, nil, false) }
	next, otherGo := builtIn(info("file", "3", "4", stat, change)), builtIn(info("file", "5", "6", stat, change))
	more := map[string]plugin.Grant{"file_stat": {Scope: []string{"path", "target"}}}
	for name, c := range map[string]struct {
		lock                *Lock
		info                plugin.Info
		replaces            string
		refused, restricted bool
	}{
		"same build":                  {lock: pinned("3", "4"), info: next},
		"predecessor":                 {lock: pinned("1", "2"), info: next, replaces: "release 1.0"},
		"predecessor, other Go":       {lock: pinned("1", "2"), info: otherGo, replaces: "release 1.0"},
		"program built with other Go": {lock: pinned("3", "4"), info: otherGo, replaces: "a build with another Go version"},
		"lock written with other Go":  {lock: Make([]plugin.Info{otherGo}, nil, false), info: next},
		"wider scope":                 {lock: pinned("1", "2"), info: builtIn(info("file", "3", "4", more, change)), replaces: "release 1.0", restricted: true},
		"new type":                    {lock: pinned("1", "2"), info: builtIn(info("mount", "7", "8", stat, nil)), replaces: "release 1.0", restricted: true},
		"type left out of the lock":   {lock: pinned("1", "2"), info: builtIn(info("env", "7", "8", stat, nil)), refused: true},
		"new type, unknown lock":      {lock: pinned("9", "9"), info: builtIn(info("mount", "7", "8", stat, nil)), refused: true},
		"unknown digest":              {lock: pinned("9", "9"), info: next, refused: true},
		"half of a predecessor":       {lock: pinned("1", "9"), info: next, refused: true},
		"another type's predecessor":  {lock: pinned("a", "b"), info: next, refused: true},
		"not built in":                {lock: pinned("1", "2"), info: info("file", "3", "4", stat, change), refused: true},
		"exact":                       {lock: Make([]plugin.Info{one}, &Lock{Exact: true}, false), info: next, refused: true},
		"exact, other Go":             {lock: Make([]plugin.Info{otherGo}, &Lock{Exact: true}, false), info: next, refused: true},
	} {
		l, err := Parse(c.lock.Format())
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if a := l.Admit(c.info); a.Replaces != c.replaces || (len(a.Problems) > 0) != c.refused || (a.Granted != nil) != c.restricted {
			t.Errorf("%s: %+v", name, a)
		}
	}
}

func TestFormatVersions(t *testing.T) {
	if l, err := Parse([]byte(`{"plugins":{}}`)); err != nil || l.Version != 1 {
		t.Errorf("without a marker: %+v, %v", l, err)
	}
	if _, err := Parse([]byte(`{"lock":3,"pins":[]}`)); !errors.Is(err, drift.ErrNewer) {
		t.Errorf("a newer format: %v", err)
	}
	if _, err := Parse([]byte(`{"lock":1,"keys":["x"],"plugins":{}}`)); err == nil || !strings.Contains(err.Error(), "minisign") {
		t.Errorf("an invalid key: %v", err)
	}
}

func FuzzSignature(f *testing.F) {
	f.Add(realKey, realSig)
	f.Add(realKey, realHashed)
	f.Fuzz(func(t *testing.T, key, signature string) {
		k, err := ParseKey(key)
		if err != nil {
			return
		}
		if _, _, err := Verify([]Key{k}, []byte("never signed"), []byte(signature)); err == nil && key == realKey {
			t.Errorf("%q was accepted", signature)
		}
	})
}
