package upgrade

import (
	"testing"
	"time"

	"gyrum.ai/app/protocol/view"
	"gyrum.ai/tools/tests/realhost"
)

// fourthCases continue the cases of testdata/write-0.4.0.sh, as stateCases do for the release before.
var fourthCases = map[string]string{
	// The apply ties the journal to this machine without setting the hostname. Only the marker then selects web-1 under another name.
	"hostname": `echo web-1 >/etc/hostname
		echo edited >file
		touch -d 2020-01-01 state/hostname-set
		gyrum apply --auto-confirm $at
		test -z "$(find state/hostname-set -newermt 2020-01-02)"
		echo '{name: other, roles: [site]}' >catalog/hosts/other.yaml
		exits 2 unshare -u sh -c "hostname other; gyrum check $at"
		grep '^web-1: ' said
		rm state/hostname-set
		unshare -u sh -c "hostname other; gyrum check $at" | grep '^other: '`,
	// Only the record shows that the installed package is from the declared file.
	"deb": `apt-get install -y -qq base-part
		gyrum check $at
		rm /var/lib/gyrum-debs/base-part
		exits 2 gyrum check $at`,
	"unfinished": `gyrum check -o json $at >with || true
		grep command:half with
		rm state/commands-unfinished.json
		exits 0 gyrum check -o json $at
		if grep command:half said; then exit 1; fi`,
	// Only the record tells an edited copy from an outdated one.
	"library": `gyrum role update --dry-run -o json --catalog catalog >said || test $? = 2
		tr -d ' \n' <said >states
		grep -E '"role":"sshd","state":"(edited|diverged)"' states
		grep -E '"role":"auto_updates","state":"(current|outdated)"' states`,
}

// continueRestoredHub starts the hub that was restored from a backup, finds it through hub.url, and reads what came with 0.4.0.
func continueRestoredHub(t *testing.T, h *realhost.Host, release string) {
	const dir = "/srv/cases/restored"
	const session = operator + "unset GYRUM_HUB; export GYRUM_CATALOG=" + dir + "/catalog; "
	files := archivedFiles(t, release)
	renewStreams(h, files, restoredStreams)
	started := time.Now()
	h.Shell(session + `systemd-run --collect -u hub /opt/gyrum/gyrum-hub --config ` + dir + `/config.yaml --state-dir ` + dir + `/hub
		await "gyrum fleet status --csv web-1 | grep web-1"`)
	defer h.Shell("systemctl stop hub")
	get := func(path string) string {
		return h.Shell(session + "GYRUM_HUB=$(cat $GYRUM_CATALOG/hub.url) /srv/cases/get " + path)
	}

	contains(t, get("/infra/hosts/web-1"), "The host of the fixtures.")
	if since(release, "0.5.0") {
		contains(t, get("/infra/hosts/web-1"), "A fixture.") // the description of its role
	}

	then := leftOut(decode[[]view.Rollout](t, string(files["srv/cases/restored/rollouts.json"])))
	if len(then) == 0 {
		t.Fatal("the fixture has no rollout that left something out")
	}
	now := leftOut(decode[[]view.Rollout](t, get("/infra/rollouts.json")))
	keeps(t, "left_out", reencode(t, then), reencode(t, now))

	if since(release, "0.11.0") {
		contains(t, get("/infra/hosts/web-1"), "membership:daemon#site")
		announcesNoAccessAgain(t, decode[[]view.Event](t, get("/infra/events.json")), started)
	}
}

// leftOut returns what rollouts have left out, by their ids.
func leftOut(rollouts []view.Rollout) map[string][]view.Omission {
	all := map[string][]view.Omission{}
	for _, rollout := range rollouts {
		if len(rollout.LeftOut) > 0 {
			all[rollout.ID] = rollout.LeftOut
		}
	}
	return all
}
