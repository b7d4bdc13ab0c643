package approval

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/seed"
)

func patchText(t *testing.T, versions map[string][]string) Text {
	text := Text{ID: "01MA1EBZ7M3K5V9Q2W8XN4RTYD", Soak: "0s", NotAfter: time.Now().Add(time.Hour), Patch: &Patch{MaxUnavailable: 1, RebootTimeout: "1m"}}
	if err := text.Schedule(text.Patch.Assign(versions), nil, []string{"1", "100%"}, nil); err != nil {
		t.Fatal(err)
	}
	return text
}

func signAndRead(text Text) (*Valid, error) {
	signed, err := text.Sign(time.Now(), func([]byte) ([]byte, error) { return nil, nil })
	if err != nil {
		return nil, err
	}
	return Read([]Signed{signed})
}

func TestPatchesKeepTheirVersionsAndTheirLimit(t *testing.T) {
	for seed := range seed.Cases(100) {
		random, versions := rand.New(rand.NewPCG(seed, 0)), map[string][]string{}
		var hosts []Progress
		for i := range 1 + random.IntN(12) {
			name, step := fmt.Sprint("h", i), 1+random.IntN(3)
			hosts, versions[name] = append(hosts, Progress{Host: name, Result: Pending}), nil
			for n := 10; n < 30 && step < 3; n += step {
				versions[name] = append(versions[name], fmt.Sprintf("lib%d:i386=1:%d~a", n, step))
			}
		}
		text := patchText(t, versions)
		text.Patch.MaxUnavailable = 1 + random.IntN(3)
		v, err := signAndRead(text)
		if err != nil || v.Schema == Schema {
			t.Fatalf("seed %d: %+v, %v", seed, v, err)
		}
		r, begun := Record{State: Running}, map[string]bool{}
		for step := 0; !r.Ended() && step < 5000; step++ {
			r, _ = r.Advance(v, time.Now(), hosts)
			switch h := &hosts[random.IntN(len(hosts))]; {
			case begun[h.Host]: // the hub may not hear of it before it goes down
				if h.Result = []Result{Began, Gone, Good}[random.IntN(3)]; h.Result == Good {
					delete(begun, h.Host)
				}
			case h.Result == Pending && slices.Contains(r.Admitted, h.Host):
				begun[h.Host] = true
				if got := v.Patch.VersionsOf(v.ChangeOf(h.Host)); !slices.Equal(got, versions[h.Host]) || v.Wave(h.Host) > r.Wave || len(begun) > v.Patch.MaxUnavailable {
					t.Fatalf("seed %d: %s begins with %v beside %v in %+v", seed, h.Host, got, begun, r)
				}
			}
		}
		if r.State != Done {
			t.Fatalf("seed %d: %+v", seed, r)
		}
	}
}

func TestAPatchApprovesNothingElse(t *testing.T) {
	for name, change := range map[string]func(*Text){
		"another version":    func(x *Text) { x.Patch.Versions[0] = "a=3" },
		"an ordinary change": func(x *Text) { x.Changes, x.Targets["x"] = append(x.Changes, "x"), []string{"b"} },
		"any host":           func(x *Text) { x.Targets = nil },
		"a host twice":       func(x *Text) { x.Targets[x.Changes[0]] = []string{"h", "h"} },
		"a pool":             func(x *Text) { x.Pools = map[string]string{"web": "x"} },
		"no limit":           func(x *Text) { x.Patch.MaxUnavailable = 0 },
		"no timeout":         func(x *Text) { x.Patch.RebootTimeout = "soon" },
		"a list":             func(x *Text) { *x = patchText(t, map[string][]string{"h": {"a=2,b=3"}}) },
	} {
		text := patchText(t, map[string][]string{"h": {"a=2"}})
		change(&text)
		if _, err := signAndRead(text); err == nil {
			t.Errorf("%s is accepted", name)
		}
	}
}

func TestWhichDriftAPatchExcuses(t *testing.T) {
	item := func(code string) []drift.Item {
		return []drift.Item{{Resource: drift.ResourceRef{ID: "systemd_unit:a"}, Severity: drift.SeverityDrift, Reason: drift.Reason{Code: code}}}
	}
	for codes, excused := range map[string]bool{"disabled disabled": true, "disabled failed": false, "unhealthy unhealthy": false} {
		before, after, _ := strings.Cut(codes, " ")
		if got := NewDrift(KnownDrift(item(before)), item(after)); (got == "") != excused {
			t.Errorf("%s: %q", codes, got)
		}
	}
}
