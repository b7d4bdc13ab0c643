package upgrade

import (
	"testing"

	"gyrum.ai/internal/util/compat"
	"gyrum.ai/tools/tests/realhost"
)

// fifthCases continue the cases of testdata/write-0.5.0.sh, as stateCases do for an earlier release. "remote" runs gyrum ssh against
// the same host. The scripts also produce the files of continuedDocuments.
var fifthCases = map[string]string{
	// Only the records tell the origins apart, and only its predecessor makes the undone record that of the earlier declaration.
	"baseline": `origin() { gyrum check -o json --only file:$PWD/$1 $at | tr -d ' ' | grep -o '"origin":"[a-z]*"' | cut -d '"' -f 4; }
		cp -a state copy
		cp -r catalog more
		echo "  - {type: file, path: $PWD/added, content: added}" >>more/host-roles/site.yaml
		gyrum apply --auto-confirm --catalog more --state-dir $PWD/copy
		grep added copy/baseline.json
		gyrum undo last --auto-confirm $at
		test "$(origin undone)" = catalog
		echo manual | tee edited both token
		sed -i '/changed\|both/s/first/second/' catalog/host-roles/site.yaml
		test "$(origin edited) $(origin token) $(origin changed) $(origin both)" = 'host host catalog both'`,
	// The stored edit is not listed again, and a further one is added.
	"edits": `gyrum history -o json $at >history.now
		gyrum show $(basename $(ls state/runs/*.jsonl | tail -n 1) .jsonl) -o json $at >apply.now
		gyrum show $(basename state/runs/0*.json .json) -o json $at >check.now
		cp state/edits.json before
		exits 2 gyrum check --save $at
		cmp before state/edits.json
		echo again >>file
		exits 2 gyrum check --save $at`,
	// Checks mention the dropped resource that no cleanup has listed, and a cleanup spares both.
	"adopted": `without="--catalog $PWD/without --state-dir $PWD/state"
		exits 0 gyrum check $without
		grep "file:$PWD/taken" said
		if grep "file:$PWD/listed" said; then exit 1; fi
		echo more >more
		gyrum adopt file:$PWD/more --role more $at
		grep file:$PWD/more state/adopted.json
		cp state/adopted.json adopted.now
		gyrum cleanup --auto-confirm $without >said 2>&1 || true
		sed -n '/were there before gyrum/,$p' said >staying
		grep "it was adopted" staying
		grep "file:$PWD/listed" staying
		grep "file:$PWD/taken" staying
		cat listed taken`,
	// On this host, the service has started after the recorded change. That is therefore dated to the present. The warning
	// ends when the file is again as the service has loaded it.
	"loads": `systemctl start site-loads
		sed -i "s/\"at\":[0-9]*/\"at\":$(date +%s%N)/" state/loads-due.json
		exits 0 gyrum check $at
		grep "site-loads.service may not have loaded the change of $PWD/loads.conf; run systemctl restart" said
		echo first >loads.conf
		sed -i 's/content: second/content: "first\\n"/' catalog/host-roles/site.yaml
		exits 0 gyrum check $at
		if grep 'loaded the change' said; then exit 1; fi
		systemctl stop site-loads`,
	// The package is installed by hand after its run, which is a manual edit.
	"kept": `dpkg -i kept.deb
		gyrum check $at
		gyrum undo last --auto-confirm --allow-rollback $at
		test "$(dpkg-query -Wf '${Version}' kept)" = 1.0`,
	// An undo restores the secret and the directory only while the record names the run.
	"unconfirmed": `gyrum undo last --auto-confirm $at || test $? = 2
		grep -x replaced-secret token
		grep -x kept tree/link
		test "$(stat -c '%a %u %g' tree/below/file) $(readlink tree/link)" = '640 2000 2000 below/file'`,
	// The host and the controller each know the failure. The controller's copy expires, so it is dated to the present.
	"failed": `rollout=$(grep -o '"rollout":"[^"]*' state/failed-rollouts.json | cut -d '"' -f 4)
		own=/root/.local/state/gyrum
		exits 2 remote check web-1
		grep -A 1 "failed on web-1: command:fails: exit status 1" said | grep "$rollout"
		exits 1 remote apply web-1 --auto-confirm
		mv state/failed-rollouts.json failures.now
		rm -r $own
		cp -a controller $own
		sed -i "s/\"at\":\"[^\"]*/\"at\":\"$(date -u +%FT%TZ)/" $own/failed-rollouts.json
		exits 2 remote check web-1
		grep -A 1 "failed on web-1: command:fails: exit status 1" said | grep "$rollout"`,
	// The soak lasts for an hour, so its end is dated to the past. Of the two failed units, only one was healthy when it began.
	"soak": `touch /run/site-broken /run/site-healthy
		systemctl start site-broken site-healthy
		until systemctl is-failed site-broken && systemctl is-failed site-healthy; do sleep 0.1; done
		sed -i "s/\"soak_ends\":\"[^\"]*/\"soak_ends\":\"$(date -u -d '1 minute ago' +%FT%TZ)/" state/failed-rollouts.json
		exits 1 remote check web-1
		systemctl reset-failed site-broken site-healthy
		grep 'failed on web-1: .*site-healthy.service' said
		if grep 'failed on web-1: .*site-broken' said; then exit 1; fi`,
	"commits": `gyrum history -o json $at >history.now
		apt-get install -y -qq --no-install-recommends git
		at="--catalog $PWD/old --state-dir $PWD/state"
		exits 3 remote apply web-1 --auto-confirm
		grep -e --allow-rollback said
		grep -x second file`,
	// The timer checks the stored catalog, compares the secret by its digest, and goes back to the earlier catalog after an undo.
	"schedule": `mv /etc/gyrum /root/etc
		trap 'systemctl disable --now gyrum-schedule.timer; rm -rf /etc/gyrum; mv /root/etc /etc/gyrum' EXIT
		programs=/opt/scheduled
		systemctl enable --now gyrum-schedule.timer
		install /bin/false $programs/gyrum-schedule/gyrum
		remote status web-1 -o json >said || true
		grep -F "$(cut -d '"' -f 6 state/ssh/schedule/last-run.json)" said
		test "$(cut -d '"' -f 6 $programs/gyrum-schedule/program.json)" = ` + compat.Current + `
		scheduled() { systemctl reset-failed; systemctl start gyrum-schedule.service; exits $1 remote status web-1; }
		scheduled 0
		sed -i s/scheduled-secret/scheduled-terces/ app.ini
		scheduled 2
		sed -i s/scheduled-terces/scheduled-secret/ app.ini
		remote undo web-1 --auto-confirm
		grep -x first file
		scheduled 0
		remote apply web-1 --auto-confirm --identity /srv/out/alice`,
}

// continuedDocument pairs a JSON file of a case with the one that today's program has printed or written in its place.
type continuedDocument struct {
	stored, now string
	// added names the list to which the script has added one item, and newestFirst is set if that comes first.
	added       string
	newestFirst bool
}

// continuedDocuments has them by case.
var continuedDocuments = map[string][]continuedDocument{
	"baseline": {{stored: "state/baseline.json", now: "copy/baseline.json"}},
	"edits": {
		{stored: "history.json", now: "history.now"},
		{stored: "apply.json", now: "apply.now"},
		{stored: "check.json", now: "check.now"},
		{stored: "state/edits.json", now: "state/edits.json", added: "edits"},
	},
	"adopted":  {{stored: "state/adopted.json", now: "adopted.now"}},
	"failed":   {{stored: "state/failed-rollouts.json", now: "failures.now", added: "failures"}},
	"commits":  {{stored: "history.json", now: "history.now"}},
	"schedule": {{stored: "state/ssh/schedule/applied.json", now: "state/ssh/schedule/applied.json", added: "applies", newestFirst: true}},
	"compose":  {{stored: "check.json", now: "check.now"}, {stored: "apply.json", now: "apply.now"}},
	"owners":   {{stored: "history.json", now: "history.now"}},
	"returned": {{stored: "history.json", now: "history.now"}},
	"images":   {{stored: "patch.json", now: "patch.now"}},
	"projects": {{stored: "patch.json", now: "patch.now"}, {stored: "history.json", now: "history.now"}},
	"granted":  {{stored: "state/declared.json", now: "declared.now"}},
	"dropped":  {{stored: "state/baseline.json", now: "copy/baseline.json"}},
	"problems": {{stored: "check.json", now: "check.now"}, {stored: "apply.json", now: "apply.now"}},
}

// compareDocuments reports each stored value of a case that today's program has lost.
func compareDocuments(t *testing.T, h *realhost.Host, files map[string][]byte, name string) {
	dir := "srv/cases/" + name + "/"
	for _, d := range continuedDocuments[name] {
		then := decode[any](t, string(files[dir+d.stored]))
		now := decode[any](t, h.Shell("cat /"+dir+d.now))
		if members, isObject := then.(map[string]any); isObject {
			delete(members, "serial")   // the baseline gets a new one with each change
			delete(members, "last_run") // and names the run of that change
		}
		if d.added != "" {
			d.dropAdded(t, now)
		}
		keeps(t, d.stored, then, now)
	}
}

// dropAdded removes the item that the script has added.
func (d continuedDocument) dropAdded(t *testing.T, document any) {
	members, _ := document.(map[string]any)
	items, _ := members[d.added].([]any)
	switch {
	case len(items) == 0:
		t.Fatalf("%s has no %s", d.now, d.added)
	case d.newestFirst:
		members[d.added] = items[1:]
	default:
		members[d.added] = items[:len(items)-1]
	}
}
