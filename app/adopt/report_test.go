package adopt

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/app/adopt/sharing"
	"gyrum.ai/app/discover"
)

func TestASharedRoleIsNotReportedAsWritten(t *testing.T) {
	result := Result{Written: []string{"host-roles/users-b.yaml"}}
	result.noteShared(sharing.Merge{Own: "users-b", Shared: "users", Hosts: []string{"a"}})

	var got strings.Builder
	result.Print(&got, "gyrum ssh adopt b")
	const want = "shares with a, so that an edit now reaches this host too: users\n" +
		"checked: this machine is in sync with the new roles\n"
	if got.String() != want {
		t.Errorf("got\n%s", &got)
	}
}

func TestAFailingValidatorIsNotReportedAsInSync(t *testing.T) {
	result := Result{Written: []string{"host-roles/nginx.yaml"}, Rejections: []string{"unknown directive\ntest failed"}}

	var got strings.Builder
	result.Print(&got, "gyrum adopt")
	for _, want := range []string{"invalid: unknown directive test failed\n", "the problems above", "correct what"} {
		if !strings.Contains(got.String(), want) {
			t.Errorf("no %q in\n%s", want, &got)
		}
	}
}

func TestLinesThatDifferInAPathBecomeOne(t *testing.T) {
	skipped := func(path, detail string) discover.Omission {
		return discover.Omission{What: path, Reason: discover.Skipped, Detail: detail, Adopt: []string{"file:" + path}}
	}
	result := Result{
		Notes: []string{"/etc/a is doubtful", "/etc/b is large", "/etc/c is doubtful"},
		Omitted: []discover.Omission{
			skipped("/etc/d", "old"), skipped("/etc/e", "new"), skipped("/etc/it's", "old"),
			{What: "/etc/machine-id", Reason: discover.ThisMachine, Adopt: []string{"file:/etc/machine-id"}},
		},
	}

	var got strings.Builder
	result.Print(&got, "gyrum adopt")
	const want = `note: each of /etc/a, /etc/c is doubtful
note: /etc/b is large
not adopted, specific to this machine:
  /etc/machine-id
not adopted, for you to decide:
  /etc/d, /etc/it's: old; gyrum adopt file:/etc/d 'file:/etc/it'\''s' adds it
  /etc/e: new; gyrum adopt file:/etc/e adds it
`
	if !strings.HasPrefix(got.String(), want) {
		t.Errorf("got\n%s", &got)
	}
}

func TestTheReportEndsWithAtMostTenLinesThatCompleteEveryRole(t *testing.T) {
	one := []string{"file:/etc/cert.pem"}
	result := Result{Notes: one, Drift: one, MachineSpecific: one, LackingOnce: one}
	result.Encrypted = []discover.Encrypted{{Path: "/etc/a b"}}
	for _, h := range headings {
		result.Omitted = append(result.Omitted, discover.Omission{What: "something", Reason: h.reason})
	}

	wanted := []string{"renewal: file:/etc/cert.pem", "run: gyrum adopt --plain 'file:/etc/a b'\n"}
	for i := range 12 {
		role := &discover.Role{Name: fmt.Sprint("role", i)}
		for _, path := range []string{"/etc/a", "/etc/b"} {
			role.Resources = append(role.Resources, discover.NewResource("file", "path", path))
		}
		result.Kept = append(result.Kept, role.Name)
		result.Omitted = append(result.Omitted, Unwritten(role)...)
		wanted = append(wanted, "gyrum adopt --role "+role.Name+" file:/etc/a file:/etc/b")

		var report strings.Builder
		result.Print(&report, "gyrum adopt")
		_, end, _ := strings.Cut(report.String(), "what to do now:")
		for _, part := range wanted {
			if !strings.Contains(end, part) || strings.Count(end, "\n") > 10 {
				t.Fatalf("the end is too long, or lacks %q:%s", part, end)
			}
		}
	}
}
