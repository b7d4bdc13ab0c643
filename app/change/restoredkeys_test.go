package change_test

import (
	"testing"

	"gyrum.ai/app/change/changetest"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/leftover"
)

// A catalog replaces bob's file of keys. That is undone, and the file is deleted from the catalog.
func TestWhichKeysOfARestoredFileAreDeletedAccess(t *testing.T) {
	changetest.NeedRoot(t)
	own, guest := publicKey("own"), publicKey("guest")
	for name, c := range map[string]struct {
		earlier, others string
		want            []string
	}{
		"no catalog has declared them":       {},
		"the host has other declared access": {others: keyOf("ann", "laptop", "present")},
		"the file has matched its catalog":   {earlier: changetest.File(bobsKeys, own+"\n"), want: []string{own}},
		"a catalog has written the file":     {earlier: changetest.File(bobsKeys, guest+"\n"), want: []string{guest}},
	} {
		t.Run(name, func(t *testing.T) {
			onServer(t, annsRule, func(b *bench) {
				appendTo(b.Machine, annsKeys, publicKey("admin")+"\n")
				appendTo(b.Machine, bobsKeys, own+"\n")
				b.converge("", c.others, c.earlier)

				run := b.converge("", c.others, changetest.File(bobsKeys, publicKey("wrong")+"\n")).run()
				b.do(overruling(run)).want(drift.ExitOK)

				var want []leftover.Access
				for _, line := range c.want {
					want = append(want, leftover.Access{ID: "file:" + bobsKeys, Line: line, IsInFile: true})
				}
				b.converge("", c.others)
				b.wantAccess(want...)
			})
		})
	}
}
