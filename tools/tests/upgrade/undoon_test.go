package upgrade

import (
	"regexp"
	"strings"
	"testing"

	"gyrum.ai/app/protocol/view"
	"gyrum.ai/tools/tests/realhost"
)

// withoutUndoOn is the last release whose approvals have no undo_on.
const withoutUndoOn = "0.11.0"

// wordServer answers with the word in its configuration. Some words make it exit or answer wrongly.
const wordServer = `use IO::Socket::INET;
open my $conf, "<", "/etc/app.conf";
my $word = <$conf>;
exit 1 if $word =~ /^broken/;
my $status = $word eq "wrong" ? 500 : 200;
my $server = IO::Socket::INET->new(LocalAddr => "127.0.0.1:8080", Listen => 5, ReuseAddr => 1) or die;
$SIG{PIPE} = "IGNORE";
while (my $client = $server->accept) {
	while (<$client>) { last if /^\r?$/ }
	print $client "HTTP/1.0 $status X\r\n\r\n$word";
	close $client;
}
`

const askWordServer = `perl -MIO::Socket::INET -e '$c = IO::Socket::INET->new("127.0.0.1:8080")
	or print "down" and exit;
	print $c "GET / HTTP/1.0\r\n\r\n"; print((<$c>)[-1])'`

const wordRole = `role: app
version: 1
resources:
  - {type: file, path: /etc/app.conf, content: WORD}
  - {type: file, path: /etc/systemd/system/app.service, content: "[Service]\nExecStart=/usr/bin/perl /opt/app.pl\n"}
  - type: systemd_unit
    name: app.service
    state: started
    restart_on: ["file:/etc/app.conf"]
    health: {http: "http://127.0.0.1:8080/", timeout: 10s}
`

// TestARolloutUndoesAnOutage asks the service what it has loaded after each rollout.
func TestARolloutUndoesAnOutage(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	f := bootMixedFleet(t, withoutUndoOn)
	f.h.Write("/opt/app.pl", wordServer)
	f.h.Shell(`cd /srv/catalog
		ssh-keygen -q -t ed25519 -N '' -C bob -f /srv/out/bob
		sed -i "s|]$|, {name: bob, role: approver, key: $(cat /srv/out/bob.pub)}]|" /etc/gyrum-hub/config.yaml
		echo "bob $(cat /srv/out/bob.pub)" >>signers
		echo 'approvals: {people: 2}' >catalog.yaml
		printf 'name: web-1\nroles: [app]\n' >hosts/web-1.yaml`)
	f.startHub(today)
	f.publishWord("one", "")
	f.join(withoutUndoOn)

	t.Log("an older host applies the approval, and both signers learn that it ignores the policy")
	const ignores = "ignore undo_on until they have gyrum 0.12.0: web-1"
	_, first, second := f.signTwice("approve", today, 0)
	contains(t, first, "undo_on: unhealthy", ignores)
	contains(t, second, "undo_on: unhealthy", ignores)
	f.serves("one")
	f.upgrade(today)
	f.await("the host is upgraded", func(_ view.Fleet, h view.Host) bool { return h.Gyrum != withoutUndoOn })

	t.Log("by default, an outage and a wrong answer are undone")
	for _, word := range []string{"broken", "wrong"} {
		f.publishWord(word, "")
		id, _, second := f.signTwice("approve --retry-failed", today, 1)
		f.serves("one")
		contains(t, second, "web-1: undone")
		contains(t, f.operate(today, 0, "fleet undo --yes "+id), "nothing to undo")
	}

	t.Log("an older second signer gets the rollout that was shown")
	f.publishWord("broken-2", "")
	id, _, _ := f.signTwice("approve --retry-failed", withoutUndoOn, 1)
	f.serves("down")
	if shown := f.operate(today, 0, "fleet rollouts -o json "+id); strings.Contains(shown, `"undo_on":`) {
		t.Errorf("the hub shows a policy that only one has signed: %s", shown)
	}
	f.signTwice("undo "+id, today, 0)
	f.serves("one")

	t.Log("a command keeps the undo from being automatic, except with failure")
	const command = "  - {type: command, id: 'command:migrate', run: touch /srv/migrated, creates: /srv/migrated}\n"
	f.publishWord("broken-3", command)
	id, _, _ = f.signTwice("approve --retry-failed", today, 1)
	f.serves("down")
	f.signTwice("undo "+id, today, 0)
	f.h.Shell("rm /srv/migrated")
	f.publishWord("broken-4", command)
	_, _, second = f.signTwice("approve --retry-failed --undo-on failure", withoutUndoOn, 1)
	contains(t, second, "undoes its own apply", "web-1: undone")
	f.serves("one")

	t.Log("an older hub passes the policy on")
	f.startHub(withoutUndoOn)
	f.publishWord("broken-5", "")
	_, _, second = f.signTwice("approve --retry-failed", today, 1)
	contains(t, second, "undo_on: unhealthy", "web-1: undone")
	f.serves("one")
}

// publishWord publishes a configuration of the service, after some other resources.
func (f *mixedFleet) publishWord(word, others string) {
	f.t.Helper()
	role := strings.NewReplacer("WORD", word, "resources:\n", "resources:\n"+others).Replace(wordRole)
	f.h.Write("/srv/catalog/host-roles/app.yaml", role)
	f.operate(today, 0, "fleet publish")
}

// signTwice lets alice begin a rollout with today's program, and bob sign it with that of a
// version. It returns the rollout's ID and what each has seen.
func (f *mixedFleet) signTwice(command, version string, code int) (id, first, second string) {
	f.t.Helper()
	first = f.operate(today, 0, "fleet "+command+" --yes --soak 0s")
	signed := regexp.MustCompile(`fleet approve (\w{26})`).FindStringSubmatch(first)
	if signed == nil {
		f.t.Fatalf("alice has not signed: %s", first)
	}
	return signed[1], first, f.operate(version, code, "fleet approve --key /srv/out/bob --yes --wait "+signed[1])
}

func (f *mixedFleet) serves(want string) {
	f.t.Helper()
	if got := strings.TrimSpace(f.h.Shell(askWordServer)); got != want {
		f.t.Fatalf("the service answers %q, want %q\n%s", got, want, f.h.Shell("journalctl -o cat -n 60"))
	}
}
