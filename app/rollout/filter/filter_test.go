package filter_test

import (
	"strings"
	"testing"
	"time"

	"gyrum.ai/app/rollout/filter"
)

func TestWordsSelectHosts(t *testing.T) {
	now := time.Now()
	h := &filter.Host{Name: "web-1", Roles: []string{"base", "web"}, Labels: map[string]string{"site": "fra"}, State: filter.Drift,
		Seen: now.Add(-time.Hour), Has: func(like func(string) bool) bool { return like("package:nginx") || like("file:/etc/ssh/sshd_config") },
		Differs: func(like func(string) bool) bool { return like("file:/etc/ssh/sshd_config") }, Catalog: "4f2c91a"}
	for _, tt := range []struct {
		words string
		want  bool
	}{
		{"", true}, {"web-1", true}, {"web", true}, {"db", false},
		{"WEB-1", true}, {"host:Web-*", true}, {"-WEB", false},
		{"-db", true},
		{"host:web-*", true}, {"host:web", false}, {"role:web", true}, {"role:we*", true}, {"-role:web", false}, {"role:db", false},
		{"label.site=fra", true}, {"label.site=f*", true}, {"label.site=ams", false}, {"label.rack=", false},
		{"state:drift", true}, {"state:in-sync", false}, {"-state:in-sync role:web", true},
		{"seen:>30m", true}, {"seen:<30m", false}, {"seen:<2h", true}, {"seen:<1d", true}, {"seen:>1d12h", false}, {"seen:>0.02d", true},
		{"file:/etc/ssh/*", true}, {"file:/etc/ssh", false}, {"systemd_unit:*", false}, {"package:nginx", true}, {"*:ng*", true}, {"differs:package:nginx", false}, {"differs:file:*", true}, {"catalog:4f2c", true}, {"catalog:", false},
	} {
		f, err := filter.Parse(tt.words)
		if err != nil {
			t.Errorf("%s: %v", tt.words, err)
		} else if got := f.Match(h, now); got != tt.want {
			t.Errorf("%q: got %v", tt.words, got)
		}
	}
}

func TestWordsThatSayNothing(t *testing.T) {
	for words, want := range map[string]string{
		"state:green": "the states are", "health:bad": "health:degraded", "label.site": "label.NAME=VALUE", "seen:2h": "seen:>2h", "seen:>x": "seen:>2h", "seen:>2days": "seen:>2h", "seen:": "seen:>2h", "web seen:>": "seen:>2h",
		"w\xff": "not valid UTF-8", "role:\xff*": "not valid UTF-8",
	} {
		if _, err := filter.Parse(words); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v", words, err)
		}
	}
}

// A host verifies the filter of an approval against the catalog that was signed for it.
func TestFiltersForApprovals(t *testing.T) {
	for words, want := range map[string]bool{"": true, "role:web label.site=fra -host:web-1 web": true,
		"state:drift": false, "role:web seen:<1h": false, "file:/etc/x": false, "package:nginx=installed": false} {
		if f, err := filter.Parse(words); err != nil || f.Fixed() != want {
			t.Errorf("%q: %v, %v", words, f.Fixed(), err)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add("web -role:d* label.site=f* state:drift seen:>1d2h differs:file:/etc/* catalog:4f")
	none := func(func(string) bool) bool { return false }
	h, now := &filter.Host{Name: "web-1", Roles: []string{"web"}, Has: none, Differs: none}, time.Now()
	f.Fuzz(func(t *testing.T, words string) {
		parsed, err := filter.Parse(words)
		if err != nil {
			return
		}
		if again, err := filter.Parse(parsed.String()); err != nil || again.Match(h, now) != parsed.Match(h, now) {
			t.Errorf("%q changes its meaning as %q: %v", words, parsed, err)
		}
	})
}
