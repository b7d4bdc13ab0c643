package member

import (
	"testing"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/engine/doctor"
	"gyrum.ai/internal/record/verdict"
)

// running returns the snapshot of a host on which these declared units run.
func running(units ...string) verdict.Snapshot {
	s := verdict.Snapshot{Units: map[string]verdict.Unit{}}
	for _, unit := range units {
		s.Units[unit] = verdict.Unit{Resource: "systemd_unit:" + unit, Running: true}
	}
	return s
}

// soaking returns an approval whose apply has changed changed.service and ended well.
func soaking(baseline verdict.Snapshot) *use {
	return &use{Answer: message.Answer{Result: string(approval.Good)}, Resources: []string{"systemd_unit:changed.service"}, Baseline: &baseline}
}

func TestOnlyProbesOfTheApprovedCatalogFailARollout(t *testing.T) {
	u := soaking(running("untouched.service"))
	now := running("changed.service", "untouched.service", "later.service")
	for _, c := range []struct {
		kind  verdict.Kind
		unit  string
		fails bool
	}{
		{verdict.Probe, "changed.service", true},
		{verdict.Probe, "untouched.service", true},
		{verdict.Probe, "unlisted.service", true},
		{verdict.Failed, "later.service", true},
		{verdict.Probe, "later.service", false},
	} {
		finding := verdict.Finding{Kind: c.kind, Subject: c.unit, Text: c.unit + " does not work"}
		if why := u.unhealthy(now.With([]verdict.Finding{finding})); (why != "") != c.fails {
			t.Errorf("%+v: the rollout fails with %q", c, why)
		}
	}
}

func TestAnUnsynchronizedClockDoesNotFailARollout(t *testing.T) {
	const setBack = "the clock is wrong: it shows 2020-01-01 00:00:00, but the last check was at 2026-01-01 00:00:00"
	u := soaking(running())
	now := running().With([]verdict.Finding{{Kind: verdict.Unsynchronized, Text: doctor.Unsynchronized}})
	if why := u.unhealthy(now); why != "" {
		t.Errorf("the rollout fails with %q", why)
	}
	if why := u.unhealthy(now.With([]verdict.Finding{{Kind: "clock", Text: setBack}})); why != "since the apply: "+setBack {
		t.Errorf("a clock that was set back gives %q", why)
	}
}

// Earlier releases have stored their baselines as sentences.
func TestABaselineOfSentencesIsCompared(t *testing.T) {
	const old = "other.service crashes repeatedly; systemd has restarted it 3 times"
	u := soaking(verdict.Snapshot{})
	u.Baseline = nil
	u.Before = []string{old}
	u.Restarts = map[string]int{"systemd_unit:untouched.service": 0}

	for _, c := range []struct {
		sentence string
		restarts int
		fails    bool
	}{
		{"other.service crashes repeatedly; systemd has restarted it 9 times", 0, false},
		{old, 1, true},
		{doctor.Unsynchronized, 0, false},
		{"changed.service" + doctor.FailsProbe, 0, true},
		{"untouched.service" + doctor.FailsProbe, 0, true},
		{"unlisted.service" + doctor.FailsProbe, 0, true},
		{"later.service" + doctor.FailsProbe, 0, false},
		{"later.service has failed (signal)", 0, true},
	} {
		now := fromSentences([]string{c.sentence}, map[string]int{
			"systemd_unit:changed.service":   c.restarts,
			"systemd_unit:untouched.service": 0,
			"systemd_unit:later.service":     0,
		})
		if why := u.unhealthy(now); (why != "") != c.fails {
			t.Errorf("%+v: the rollout fails with %q", c, why)
		}
	}
}
