package main

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/drift"
)

func TestRolesSplitOnlyTheWavesOfAnApproval(t *testing.T) {
	change := func(role, host string) view.Change {
		return view.Change{Digest: role + host, Role: role, Severity: drift.SeverityDrift, Hosts: []string{host},
			Resource: drift.ResourceRef{Type: "file", ID: "file:/etc/" + role}}
	}
	blocked := change("locked", "web-1")
	blocked.Digest = ""
	blocked.Hosts = []string{"web-1", "web-2"}
	v := &view.Fleet{
		Hosts: []view.Host{
			{Name: "db", Labels: map[string]string{"rollout": "first"}}, {Name: "web-1"}, {Name: "web-2"},
		},
		Changes: []view.Change{change("db", "db"), change("web", "web-1"), change("web", "web-2"),
			change("shop", "web-1"), change("blog", "web-2"), blocked},
	}

	for skipped, wantTogether := range map[string]bool{"shop": false, "web": true} {
		flags := approveFlags{waves: []string{"1", "10%", "100%"}, skip: []string{skipped}}
		text, hosts, err := flags.text(v, "", time.Now())
		if err != nil || len(hosts) != 3 {
			t.Fatalf("without %s: hosts %v: %v", skipped, hosts, err)
		}
		if together := text.Wave("web-1") == text.Wave("web-2"); together != wantTogether || text.Wave("db") != 0 {
			t.Errorf("without %s: the waves are %v", skipped, text.Waves)
		}

		var byDigests approval.Text
		err = byDigests.Schedule(v.Plans(plan.Selection{Skip: flags.skip}), nil, flags.waves, nil)
		if err != nil || !reflect.DeepEqual(text.Targets, byDigests.Targets) {
			t.Errorf("without %s: the targets are %v, want %v: %v", skipped, text.Targets, byDigests.Targets, err)
		}
	}
}

func TestAnApprovalHasACanaryForAConditionalResource(t *testing.T) {
	for _, path := range []string{"/etc/tls.conf", "/etc/tls/HOST.conf", "/HOST/HOST.conf", "/app-mariadb-HOST"} {
		change := func(path, digest string, hosts ...string) view.Change {
			return view.Change{Digest: digest, Role: "web", Severity: drift.SeverityDrift, Hosts: hosts,
				Resource: drift.ResourceRef{Type: "file", ID: "file:" + path}}
		}
		all := []string{"plain-1", "plain-2", "app", "db", "mail"}
		withTLS := all[2:]

		v := &view.Fleet{Changes: []view.Change{change("/etc/web.conf", "common", all...)}}
		for _, host := range all {
			v.Hosts = append(v.Hosts, view.Host{Name: host})
		}
		for _, host := range withTLS {
			v.Changes = append(v.Changes, change(strings.ReplaceAll(path, "HOST", host), "for "+host, host))
		}

		flags := approveFlags{waves: []string{"1", "10%", "100%"}}
		text, _, err := flags.text(v, "", time.Now())
		if err != nil {
			t.Fatal(err)
		}

		waves := []int{text.Wave(withTLS[0]), text.Wave(withTLS[1]), text.Wave(withTLS[2])}
		slices.Sort(waves)
		if waves[0] == waves[1] {
			t.Errorf("two hosts try %s together: %v", path, text.Waves)
		}
	}
}
