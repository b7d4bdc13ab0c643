package drift

import (
	"encoding/json"
	"testing"
)

func TestCompare(t *testing.T) {
	line := func(id, params string, severity Severity) SummaryLine {
		return SummaryLine{ID: id, Verb: Write, Params: json.RawMessage(params), Severity: severity}
	}
	then := Summary{Items: []SummaryLine{line("a", `{}`, "drift"), line("b", `{}`, "drift"), line("c", `{}`, "drift"), line("d", `{}`, "drift")}}
	now := Summary{Items: []SummaryLine{line("e", `{}`, "drift"), line("c", `{"mode":"0644"}`, "drift"), line("b", `{}`, "drift"), line("d", `{}`, "error")}}
	var got []string
	for _, c := range Differences(then, now) {
		switch {
		case c.Then == nil:
			got = append(got, "+"+c.ID)
		case c.Now == nil:
			got = append(got, "-"+c.ID)
		default:
			got = append(got, "~"+c.ID)
		}
	}
	if want := []string{"+e", "~c", "~d", "-a"}; len(got) != len(want) || got[0] != want[0] || got[1] != want[1] || got[2] != want[2] || got[3] != want[3] {
		t.Errorf("%v, want %v", got, want)
	}
	if same := Differences(then, then); len(same) != 0 {
		t.Errorf("%v", same)
	}
}

func TestOf(t *testing.T) {
	r := &Report{PlanHash: "sha256:x", Items: []Item{{
		Role: "r", Resource: ResourceRef{Type: "file", ID: "file:/a"}, Action: Action{Verb: Write}, Severity: SeverityError,
		Reason: Reason{Code: "missing", Text: "words"}, Blocked: "why", Note: "words",
	}}}
	o := Summarize(r)
	if o.PlanHash != "sha256:x" || len(o.Items) != 1 || !o.Items[0].Blocked || o.Items[0].Reason != "missing" {
		t.Errorf("%+v", o)
	}
}
