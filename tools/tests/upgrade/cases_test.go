package upgrade

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/minio/highwayhash"

	"gyrum.ai/app/fleet/member"
	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/signature"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/tools/tests/realhost"
)

// memberState is the state directory of a member of the pool.
const memberState = "srv/cases/member/state/"

// stateCases continue the cases of testdata/write-0.3.0.sh. Each script runs in the directory of its case, and $at has the flags for its
// catalog and state. "exits CODE COMMAND" keeps the output in the file said.
var stateCases = map[string]string{
	// The undo decrypts the sealed copy. A new value is encrypted for the stored recipients, of which the host and alice must be one each.
	"sealed": `gyrum check $at; gyrum undo last --auto-confirm $at; grep -x 'password = old-secret' app.ini
		cp catalog/recipients pinned; printf third-secret | gyrum secret set db --offline --identity /srv/out/alice $at; cmp pinned catalog/recipients
		gyrum apply --auto-confirm $at; grep -x 'password = third-secret' app.ini`,
	// Only the record shows that the kernel has rewritten the declared value.
	"kernel": `gyrum apply --auto-confirm --catalog catalog --state-dir $PWD/scratch
		gyrum check $at; rm state/kernel.json; exits 2 gyrum check $at`,
	"inputs": `mv state/input-changes.json .; gyrum check $at; mv input-changes.json state
		gyrum apply --auto-confirm $at; test "$(cat count)" = "ran
ran"`,
	// 0.3.0 did not record that the command was killed.
	"validation": `code=2; test -e state/commands-unfinished.json || code=0
		install /bin/false validator; exits 1 gyrum apply --auto-confirm $at
		grep 'refuses the files that an interrupted apply wrote' said
		install /bin/true validator; exits $code gyrum apply --auto-confirm $at; test ! -e state/validation-due.json
		test $code = 0 || { grep 'as declared, 1 problem' said; grep problem:run-unfinished:command:install said; }`,
	// The interrupted upgrade has lost the mark, changed a file and stopped a service. A patch without the record would leave all three.
	"patch": `apt-get install -y -qq with-conf=1.0; echo changed >file; systemctl stop site
		gyrum patch --auto-confirm --versions with-conf=2.0 $at
		grep -x a=2 /etc/with-conf.conf; apt-mark showauto | grep -x with-conf; grep -x patched file; systemctl is-active site; test ! -e state/patch.json`,
	// Until 0.5.0, the stored result has the apply's output. Later ones have a summary in its place.
	"ssh": `ls -di state/ssh/catalog-* >before
		cat state/ssh/job-* >result
		exits 0 env PATH=$PWD/bin:$PATH gyrum ssh check web-1 --program-dir /opt/uploads $at
		grep 'earlier apply lost its connection.*exit code 0' said
		if grep -q '"applied":' result; then grep 'applied: command:hang-up' said; else grep 'converged: 1 applied' said; fi
		ls -di state/ssh/catalog-* | cmp before; test -z "$(find state/ssh -name 'job-*')"`,
}

// addedCases has the cases by the release whose archive was the first to have them.
var addedCases = map[string]map[string]string{
	"0.3.0":  stateCases,
	"0.4.0":  fourthCases,
	"0.5.0":  fifthCases,
	"0.6.0":  sixthCases,
	"0.7.0":  seventhCases,
	"0.8.0":  eighthCases,
	"0.10.0": tenthCases,
	"0.11.0": eleventhCases,
}

// continueCases opens the formats that came with 0.3.0 and later releases.
func continueCases(t *testing.T, h *realhost.Host, release string) {
	cases := map[string]string{}
	for oldest, added := range addedCases {
		if since(release, oldest) {
			maps.Copy(cases, added)
		}
	}

	files := archivedFiles(t, release)
	for name, script := range cases {
		t.Run(name, func(t *testing.T) {
			h.In(t).Shell(`exits() { want=$1; shift; got=0; "$@" >said 2>&1 || got=$?; cat said; test $got = $want; }
				remote() { PATH=/srv/cases/ssh/bin:$PATH gyrum ssh "$@" --program-dir ${programs:-/opt/uploads} $at; }
				cd /srv/cases/` + name + `; at="--catalog $PWD/catalog --state-dir $PWD/state"; set -x
				` + script)
			compareDocuments(t, h.In(t), files, name)
		})
	}
	h.Shell("rm -r /var/lib/gyrum /etc/gyrum /var/lib/gyrum-hub; tar -C / -xf /w/fixture.tar var/lib/gyrum-hub; " +
		"cp -a /" + memberState + " /var/lib/gyrum; cp -a /srv/cases/member/etc /etc/gyrum")
	t.Run("orders", func(t *testing.T) { executeOrders(t, h.In(t), files) })
	t.Run("hub", func(t *testing.T) { continuePool(t, h.In(t), files) })
}

// executeOrders runs the orders that the old agent gave to its units with the current units.
func executeOrders(t *testing.T, h *realhost.Host, files map[string][]byte) {
	for _, unit := range []string{"gyrum-apply@.service", "gyrum-restore@.service", "gyrum-patch@.service"} {
		h.Write("/etc/systemd/system/"+unit, strings.ReplaceAll(read(t, repository+"/packaging/units/"+unit), "/usr/bin/", "/opt/gyrum/"))
	}
	h.Shell(`set -x; systemctl daemon-reload; cd /var/lib/gyrum/agent; export GYRUM_CATALOG=/etc/gyrum/catalog
		approved() { gyrum show last -o json | grep -F "$1"; }
		# The plan hash depends on the version.
		hash=$(gyrum check | grep -om 1 'sha256:[0-9a-f]\{64\}'); cat plans/* >order; mv order plans/$hash; . plans/$hash
		systemctl start gyrum-apply@$hash; grep -x second /srv/cases/worker; approved $GYRUM_APPROVAL
		. undo/*; systemctl start gyrum-restore@$(ls undo); grep -x first /srv/cases/worker; approved $GYRUM_APPROVAL

		order=$(ls patch | head -n 1); apt-get install -y -qq --allow-downgrades with-conf=1.0
		if systemctl start gyrum-patch@$order; then echo 'the order has run twice'; exit 1; fi
		rm patch/$order.result; systemctl start gyrum-patch@$order; grep -x a=2 /etc/with-conf.conf; approved $order`)
	for name, stored := range files {
		if is, _ := path.Match(memberState+"agent/patch/0*.result", name); is {
			keepsAll(t, name, string(stored), decode[member.PatchResult](t, string(stored)))
		} else if is, _ := path.Match(memberState+"agent/patch/plan-*.result", name); is {
			keepsAll(t, name, string(stored), decode[view.PatchPlan](t, string(stored)))
		}
	}
}

// continuePool compares the hub's answers with those of the release, and lets the member of its pool go on.
func continuePool(t *testing.T, h *realhost.Host, files map[string][]byte) {
	renewStreams(h, files, hubStreams)
	const session = operator + "export GYRUM_CATALOG=/srv/cases/fleet; cd $GYRUM_CATALOG; "
	h.Shell(session + `apt-get install -y -qq --no-install-recommends curl
		systemd-run --collect -u hub /opt/gyrum/gyrum-hub; await "gyrum fleet status | grep workers-"`)
	get := func(path string) string { return h.Shell(session + "/srv/cases/get " + path) }
	compare := func(file, path string) {
		keeps(t, path, decode[any](t, string(files["srv/out/"+file])), decode[any](t, get(path)))
	}
	compare("recipients.json", "/infra/recipients.json")
	compare("pool.json", "/infra/pools/workers")

	large := sha256.Sum256([]byte(strings.Repeat("gyrum\n", 1_500_000)))
	contains(t, get(fmt.Sprintf("/files/%x | sha256sum", large)), fmt.Sprintf("%x", large))

	// The member knows that it has applied the pool's state. Once it has forgotten that, it verifies and applies the stored state.
	h.Shell(session + `echo edited >/srv/cases/worker; rm /srv/cases/worker.key; systemctl start gyrum-agent
		await "gyrum fleet status pool:workers | grep '2 differences'"; systemctl stop gyrum-agent; grep -x edited /srv/cases/worker
		rm /var/lib/gyrum/fleet/pool.json /var/lib/gyrum/fleet/approvals.json; systemctl start gyrum-agent
		await "grep -x first /srv/cases/worker && grep -x pool-secret /srv/cases/worker.key"`)

	// A change of the signers counts only as the successor of the stored policy.
	h.Shell(session + `yes gyrum | head -c 9000000 >host-roles/large/files/large
		ssh-keygen -q -t ed25519 -N '' -f /root/bob; echo "bob $(cat /root/bob.pub)" >>signers
		gyrum fleet publish; await "grep ^bob /etc/gyrum/signers"; systemctl stop gyrum-agent`)

	// Without the member, the hub has only the stored progress.
	h.Shell(session + `gyrum fleet remove $(gyrum fleet status --csv pool:workers | grep -o '^workers-[^,]*')`)
	now := decode[[]view.Rollout](t, get("/infra/rollouts.json"))
	h.Shell("systemctl stop hub")
	then := decode[[]map[string]any](t, string(files["srv/out/rollouts.json"]))
	signers, err := signature.ParseSigners(files["etc/gyrum/signers"])
	if err != nil || len(now) != len(then) {
		t.Fatalf("%d of %d rollouts: %v", len(now), len(then), err)
	}
	for i, rollout := range now {
		delete(then[i], "restored") // the member reports that
		if record := then[i]["record"].(map[string]any); record["state"] != string(approval.Done) {
			// The hub has advanced the rollout that was running, with a result that depends on the date.
			then[i] = map[string]any{"text": then[i]["text"], "people": then[i]["people"], "record": map[string]any{"signed": record["signed"]}}
		}
		keeps(t, rollout.Text.Why, then[i], reencode(t, rollout))
		if _, err := approval.Verify(rollout.Record.Signed, signers, 1); err != nil {
			t.Errorf("%s: %v", rollout.Text.Why, err)
		}
	}
}

// renewStreams dates the messages that would expire to the present, in the streams of one hub.
func renewStreams(h *realhost.Host, files map[string][]byte, streams string) {
	for name, block := range files {
		for _, stream := range []string{"KV_APPROVALS", "KV_PROGRESS"} {
			if is, _ := path.Match(streams+stream+"/msgs/1.blk", name); is {
				h.Write("/"+name, string(storedAt(time.Now(), stream, block)))
				h.Shell("rm /" + path.Dir(name) + "/index.db")
			}
		}
	}
}

// storedAt returns the first block of a NATS stream with another time in each record. Approvals and their progress expire after a month,
// and the fixtures must outlast that. The messages stay as they are.
func storedAt(at time.Time, stream string, block []byte) []byte {
	const hasHeaders, fixed = 1 << 31, 22 // a record begins with its length, sequence number, time and the length of its subject
	key, le := sha256.Sum256([]byte(stream+"-1")), binary.LittleEndian
	for rest := block; len(rest) > 0; {
		length := le.Uint32(rest)
		record := rest[:length&^hasHeaders]
		rest = rest[len(record):]
		le.PutUint64(record[12:], uint64(at.UnixNano()))
		body, end := fixed+int(le.Uint16(record[20:])), len(record)-highwayhash.Size64
		covered := slices.Concat(record[4:20], record[fixed:body])
		if length&hasHeaders != 0 {
			body += 4 // their length
		}
		le.PutUint64(record[end:], highwayhash.Sum64(append(covered, record[body:end]...), key[:]))
	}
	return block
}
