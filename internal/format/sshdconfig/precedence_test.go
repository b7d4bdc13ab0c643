package sshdconfig

import (
	"strings"
	"testing"
)

func loadAll(text, options string) (*Directives, error) {
	return LoadAll(Source{
		Read: func(p string) ([]byte, error) { return []byte(map[string]string{Main: text}[p]), nil },
		Glob: func(p string) ([]string, error) { return []string{p}, nil },
	}, options)
}

// TestUbuntuDefaults in tools/tests/hosts lets sshd judge generated files.
func TestOverriding(t *testing.T) {
	for text, want := range map[string]int{ // the line that wins over the last one
		"K a\nk b": 1, "K yes\nK=YES": 0, "K /a\nK /A": 1, "Port 1\nPort 2": 0, "PermitRootLogin without-password\nPermitRootLogin prohibit-password": 0,
		"ChallengeResponseAuthentication yes\nKbdInteractiveAuthentication no": 1, "Subsystem a x\nSubsystem b y": 0, "Subsystem a x\nSubsystem a y": 1,
		"K a\nMatch User x\nK b": 0, "Match User x\nK a\nMatch user=x\nK b": 2, "Match User x\nK a\nMatch User y\nK b": 0,
		"LoginGraceTime 90\nLoginGraceTime 1M30": 0, "ClientAliveInterval 5\nClientAliveInterval 5m": 1, "K 60\nK 1m": 1,
		"MaxStartups 5\nMaxStartups 7": 0, "PerSourceNetBlockSize 24\nPerSourceNetBlockSize 16": 0,
		"K a\nMatch all\nK b": 0, "UsePAM no\nMatch all\nUsePAM yes": 1, "Match Address *\nK a\nMatch Group g\nK b": 2,
	} {
		d, err := loadAll(text, "")
		if err != nil {
			t.Fatal(err)
		}
		if winner, lost := d.Overriding(d.All[len(d.All)-1]); lost != (want > 0) || lost && winner.Line != want {
			t.Errorf("%q: line %d, %v; want %d", text, winner.Line, lost, want)
		}
	}
	d, _ := loadAll("K a", "-o K=b")
	if winner, lost := d.Overriding(d.All[1]); !lost || winner.File != "" {
		t.Errorf("the command line does not win: %v", winner)
	}
}

func TestRejected(t *testing.T) {
	for text, want := range map[string]bool{
		"UseDNS no": false, "Match User x\n UseDNS no": true, "Match User x\nPort 22": true, "Match User x\nMatch all\nPort 22": false, "Match User x\nBanner none": false,
	} {
		if d, err := loadAll(text, ""); err != nil || d.All[len(d.All)-1].Rejected() != want {
			t.Errorf("%q: want %v; error %v", text, want, err)
		}
	}
}

func FuzzOverriding(f *testing.F) {
	for _, c := range cases {
		f.Add(c.text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		d, _ := loadAll(text, "")
		for _, own := range d.All[:min(len(d.All), 100)] {
			winner, lost := d.Overriding(own)
			if _, again := d.Overriding(winner); lost && again && winner.criteria == own.criteria || own.Line > strings.Count(text, "\n")+1 {
				t.Errorf("%v loses to %v", own, winner)
			}
		}
	})
}
