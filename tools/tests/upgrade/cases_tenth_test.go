package upgrade

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/system/fsys"
)

// tenthCases continue the cases of testdata/write-0.10.0.sh.
var tenthCases = map[string]string{
	// Only the stored inputs show that the service reads env, so that the undo is refused.
	"attempts": `first=$(basename $(ls state/runs/*.jsonl | sed -n 2p) .jsonl)
		cp -a state bare
		sed -i 's/,"inputs":{[^}]*}//' bare/runs/*.jsonl
		exits 3 gyrum undo last --auto-confirm $at
		grep "restores the file:$PWD/env with which systemd_unit:site-attempts.service has failed" said
		grep "to go back before that failure, run gyrum undo $first" said
		grep -x WORD=second env
		exits 2 gyrum undo last --auto-confirm --catalog catalog --state-dir $PWD/bare
		grep -x WORD=first env`,
	// An undo has followed the apply, so only the record shows that something is left to confirm.
	"revoked": `cp units/* /etc/systemd/system
		systemctl daemon-reload
		systemctl enable --now gyrum-undo.timer
		cp -a state bare
		sed -i 's/,"revokes":true//' bare/unconfirmed.json
		exits 1 gyrum confirm --catalog catalog --state-dir $PWD/bare
		grep 'the confirmation came too late' said
		exits 0 gyrum confirm $at
		grep 'the changes of apply .* stay' said
		test ! -e /etc/systemd/system/gyrum-undo.timer`,
	// The status counts one of its two warnings as a problem, and names the holder of a group.
	"problems": `gyrum show $(basename state/runs/0*.json .json) -o json $at >check.now
		gyrum show $(basename $(ls state/runs/*.jsonl | tail -n 1) .jsonl) -o json $at >apply.now
		exits 2 gyrum status $at
		grep 'has 2 problems' said
		grep 'problem: running processes of holder still have the group adm' said
		grep 'problem: membership:holder#site .* run loginctl terminate-user holder' said`,
	// This host has no such container, so the plan can come only from the tape.
	"taped": `exits 2 gyrum check --replay host.tape -o json $at
		grep -F '"restart_services":["web"]' said
		grep "moved away from $PWD/shop/data[^}]*\"problem\":true" said`,
}

// No command prints what an earlier undo has left revoked, so the test uses the package journal.
func TestRevocationsOfAnUndo(t *testing.T) {
	t.Parallel()
	for _, release := range archivedReleases() {
		if !since(release, "0.10.0") {
			continue
		}

		const stateDir = "srv/cases/revoked/state"
		f := unpack(t, release)
		run := strings.TrimSuffix(filepath.Base(f.newest(stateDir+"/runs/*.jsonl")), ".jsonl")
		log, err := journal.Read(fsys.System("/"), f.path(stateDir), run)
		if err != nil {
			t.Fatalf("%s: %v", release, err)
		}

		if revoked := log.Start.Origin.Revoked; !slices.Equal(revoked, []string{"ssh_key:root#former"}) {
			t.Errorf("%s: the undo has left %q revoked", release, revoked)
		}
	}
}
