package program

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/internal/drift"
)

func declaring(value string) *drift.Resource {
	raw, _ := json.Marshal(map[string]string{"v": value})
	return &drift.Resource{ID: "x:a", Declared: raw, Secrets: map[string]drift.SecretRef{"password": {Provider: "file", Name: "/p"}}}
}

func TestAValueStaysAValue(t *testing.T) {
	const refused = ""
	for _, c := range []struct{ argument, value, want string }{
		{"${v|word}", "editor", "editor"},
		{"${v|word}", "--force", refused},
		{"${v|word}", "a b", refused},
		{"${v|line}", "-rf", refused},
		{"--${v|word}", "force", refused},
		{"--name=${v|line}", "-a b", "--name=-a b"},
		{"${v|line}", "a\nb", refused},
		{"${v|line}", "${v|hex}", "${v|hex}"},
		{"${v|path}", "/a/../b", refused},
		{"${v|sql_string}", "a'; DROP", "'a''; DROP'"},
		{"${v|sql_string}", `a\`, refused},
		{"${v|sql_name}", "a`; DROP", refused},
		{"${v|sql_name}", `a\`, refused},
		{"${v|sql_name}", `a\_b`, "`a\\_b`"},
		{"${v|mysql_hash}", "a", "*667F407DE7C6AD07358FA38DAED7828A72014B4E"},
		{"${other|word}", "a", refused},
		{"${password|hex}", "a", refused},
	} {
		got, err := Template{Run: []string{"/bin/x", c.argument}}.Fill(Values{Resource: declaring(c.value)})
		if (err != nil) != (c.want == refused) || err == nil && !slices.Equal(got.Argv, []string{"/bin/x", c.want}) {
			t.Errorf("%s with %q: %q, %v", c.argument, c.value, got.Argv, err)
		}
	}
}

func TestAListIsTheSameForAllResources(t *testing.T) {
	peers := []*drift.Resource{declaring("b,"), declaring("a"), declaring("a"), {Declared: []byte(`{}`)}}
	template := Template{Run: []string{"/bin/x"}, Input: "${v|hex_list}"}
	for _, res := range peers[:2] {
		got, err := template.Fill(Values{Resource: res, Peers: peers})
		if err != nil || got.Input != "61,622c" {
			t.Errorf("%q, %v", got.Input, err)
		}
	}
	if (&Set{Changes: map[string]Template{"c": template}}).Check() == nil {
		t.Error("a change can name other resources")
	}
}

func TestOnlyThePlannedCommandsRun(t *testing.T) {
	set := &Set{Changes: map[string]Template{
		"grant": {Run: []string{"/bin/x"}, Input: "${what|keyword} ${password|hex}", Chosen: map[string]string{"what": "READ|WRITE"}},
	}}
	res := declaring("a")
	values := Values{Resource: res, Secret: func(drift.SecretRef) (string, error) { return "pw", nil }}
	take := func(params string) ([]Command, error) {
		ctx := WithActions(t.Context(), drift.ApplyInput{Resource: *res, Action: drift.Action{Params: []byte(params)}})
		commands, err := set.Take(ctx, values)
		if _, again := set.Take(ctx, values); again == nil {
			t.Error("the commands can be taken twice")
		}
		return commands, err
	}
	d := &drift.Decision{Params: []byte(`{"commands":["harmless"],"steps":[{"change":"grant","what":"READ"}]}`)}
	set.Show(res, d)
	if want := `/bin/x <<< READ [secret file:/p]`; len(d.Changes) != 1 || d.Changes[0].To != want || strings.Contains(string(d.Params), "harmless") {
		t.Fatalf("the plan has %v and %s", d.Changes, d.Params)
	}
	if commands, err := take(string(d.Params)); err != nil || commands[0].Input != "READ 7077" {
		t.Errorf("got %v, %v", commands, err)
	}
	if _, err := take(strings.Replace(string(d.Params), `"READ"`, `"WRITE"`, 1)); err == nil {
		t.Error("a command ran that the plan did not show")
	}
	for _, step := range []string{`{"change":"other"}`, `{"change":"grant"}`, `{"change":"grant","what":"READ ALL"}`, `7`} {
		d := &drift.Decision{Params: []byte(`{"steps":[` + step + `]}`)}
		if set.Show(res, d); d.Blocked == "" {
			t.Errorf("%s is not blocked", step)
		}
	}
}

func TestMistakesInTemplates(t *testing.T) {
	for text, want := range map[string]string{
		`{"queries":{"a":{"run":["x"]}}}`:                                       "absolute path",
		`{"queries":{"a":{"run":["/${v|word}"]}}}`:                              "without a slot",
		`{"queries":{"a":{"run":["/x","${v}"]}}}`:                               "malformed slot",
		`{"changes":{"a":{"run":["/x","${v|raw}"]}}}`:                           "unknown kind",
		`{"changes":{"a":{"run":["/x","${v|keyword}"]}}}`:                       "chosen must list",
		`{"queries":{"a":{"run":["/x","${v|word}"]}},"list":{"query":"a"}}`:     "without slots",
		`{"queries":{"a":{"run":["/x"]}},"list":{"query":"a","pattern":"(a)"}}`: "named group",
	} {
		var set Set
		if err := json.Unmarshal([]byte(text), &set); err != nil {
			t.Fatal(err)
		}
		if err := set.Check(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestLinesWithOneNameAreOneInstance(t *testing.T) {
	list := &List{Pattern: `(?P<name>\w+) (?P<grants>\w*)`, Name: "${name|word}"}
	got := list.Parse("x", "a write\nb \nnot an instance\na read\n")
	if len(got) != 2 || got[0].ID() != "x:a" || got[0].Fields()[1].Value != "read; write" || got[1].Properties[1].Values != nil {
		t.Errorf("got %+v", got)
	}
}

func FuzzFill(f *testing.F) {
	f.Add("${v|line}", "-a")
	f.Add("--a=${v|sql_string}", "'")
	f.Fuzz(func(t *testing.T, argument, value string) {
		template := Template{Run: []string{"/bin/x", argument}}
		if template.checkQuery() != nil {
			return
		}
		c, err := template.Fill(Values{Resource: declaring(value)})
		if err == nil && strings.HasPrefix(c.Argv[1], "-") && !strings.HasPrefix(argument, "-") {
			t.Errorf("%q became an option", c.Argv[1])
		}
	})
}

func TestAChangeNeedsWhatItRequires(t *testing.T) {
	set := &Set{Changes: map[string]Template{"drop": {Run: []string{"/bin/drop"}, Requires: map[string]any{"state": "absent", "force": true}}}}
	for declared, allowed := range map[string]bool{
		`{"force":true,"state":"absent"}`:   true,
		`{"force":false,"state":"absent"}`:  false,
		`{"force":"true","state":"absent"}`: false,
		`{"force":true,"state":"present"}`:  false,
		`{"state":"absent"}`:                false,
	} {
		res := &drift.Resource{ID: "x_a:a", Declared: []byte(declared)}
		d := &drift.Decision{Params: []byte(`{"steps":[{"change":"drop"}]}`)}
		set.Show(res, d)
		ctx := WithActions(t.Context(), drift.ApplyInput{Resource: *res, Action: drift.Action{Params: d.Params}})
		commands, err := set.Take(ctx, Values{Resource: res})
		if (d.Blocked == "") != allowed || (len(commands) == 1) != allowed {
			t.Errorf("%s: blocked by %q; commands %v, error %v", declared, d.Blocked, commands, err)
		}
	}
}
