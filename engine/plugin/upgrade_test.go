package plugin

import (
	"context"
	"encoding/json"
	"reflect"
	"strings"
	"testing"
	"testing/fstest"

	"gyrum.ai/internal/drift"
)

const someReleases = "# comment\n1.0 go1 a  file.observe.wasm\n1.0 go1 b  file.apply.wasm\n1.0 go2 c  file.observe.wasm\n1.0 go2 d  file.apply.wasm\n"

func TestLineageKeepsBuildsApart(t *testing.T) {
	got, err := readLineage(fstest.MapFS{"RELEASES": {Data: []byte(someReleases)}, "SHA256SUMS": {Data: []byte("f  file.apply.wasm\ne  file.observe.wasm\n")}})
	want := &Lineage{
		Reference: map[string]Build{"file": {"", "sha256:e", "sha256:f"}},
		Released:  []map[string]Build{{"file": {"1.0", "sha256:a", "sha256:b"}}, {"file": {"1.0", "sha256:c", "sha256:d"}}},
	}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%+v, %v", got, err)
	}
}

// A lock is attributed to the first release that has its modules.
func TestLineageBeginsWithTheOldestRelease(t *testing.T) {
	want := []string{"0.1.0", "0.9.0", "0.10.0", "0.11.0~rc.1"}
	table := ""
	for _, release := range want {
		table += release + " go1 a  file.observe.wasm\n"
	}

	lineage, err := readLineage(fstest.MapFS{"RELEASES": {Data: []byte(table)}})
	if err != nil {
		t.Fatal(err)
	}

	var got []string
	for _, builds := range lineage.Released {
		got = append(got, builds["file"].Release)
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func FuzzLineage(f *testing.F) {
	f.Add(someReleases)
	f.Add("a  file.observe.wasm")
	f.Fuzz(func(t *testing.T, text string) {
		if l, err := readLineage(fstest.MapFS{"RELEASES": {Data: []byte(text)}}); err == nil && l.Reference != nil {
			t.Errorf("a release counts as the reference build: %q", text)
		}
	})
}

type effectLog []string

func (l *effectLog) Do(_ context.Context, capability string, _ []byte) ([]byte, error) {
	*l = append(*l, capability)
	return []byte(`{}`), nil
}

func TestWithheldEffects(t *testing.T) {
	name := Grant{Scope: []string{"name"}}
	wanted := &Manifest{Type: "unit", Apply: map[string]Grant{"unit_start": name, "unit_refresh": name, "unit_mask": name}}
	r := Restrictions{"unit": {Apply: map[string]Grant{"unit_start": name}}}
	const started, masked = `{"name":"a","state":"started"}`, `{"masked":true,"name":"a"}`
	for _, c := range []struct{ declared, params, lacks string }{
		{started, ``, ""}, {started, `{"restart":true}`, ""}, {started, `{"reload":true}`, "unit_refresh"},
		{masked, `{}`, ""}, {masked, `{"mask":true}`, "unit_mask"},
	} {
		d := &drift.Decision{Verb: drift.Start, Params: []byte(c.params)}
		r.block(wanted, []drift.DiffInput{{Resource: drift.Resource{View: []byte(c.declared)}}}, []*drift.Decision{d})
		if (d.Blocked == "") != (c.lacks == "") || !strings.Contains(d.Blocked, c.lacks) {
			t.Errorf("%+v: %q", c, d.Blocked)
		}
	}

	// Whatever the plan says, a withheld effect does not reach the host.
	var done effectLog
	talk := r.restrict(&dialogue{doer: &done, scope: newScope(wanted.Apply, []json.RawMessage{[]byte(started)})}, "unit", ApplyPhase)
	for capability, want := range map[string]string{"unit_start": "{}", "unit_refresh": "not-granted"} {
		if reply, err := talk.ask(t.Context(), capability, []byte(`{"name":"a"}`)); err != nil || !strings.Contains(string(reply), want) {
			t.Errorf("%s: %s, %v", capability, reply, err)
		}
	}
	if len(done) != 1 {
		t.Errorf("effects: %q", done)
	}
}
