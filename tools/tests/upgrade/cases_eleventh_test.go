package upgrade

import (
	"testing"
	"time"

	"gyrum.ai/app/protocol/view"
)

// eleventhCases continue the cases of testdata/write-0.11.0.sh.
var eleventhCases = map[string]string{
	// This host has none of the three problems, so they can come only from the status. Only the
	// record of the declarations shows that the file had the key which another account has too.
	"access": `exits 2 gyrum status $at
		tr -s ' \n' ' ' <said >words
		grep 'has 3 problems' words
		grep 'ssh_key:leaver#laptop still opens the account root; .* from /root/.ssh/authorized_keys' words
		grep 'user:leaver is deleted, but still has an open session.* run pkill -KILL -u leaver' words
		grep 'file:/etc/sudoers.d/leaver was removed, but has returned' words

		for user in keeper copier; do useradd -m -p '*' $user; install -d -o $user /home/$user/.ssh; done
		cp filed.pub /home/copier/.ssh/authorized_keys
		sed -i 's/ssh-ed25519 .* filed/# nobody/' catalog/host-roles/site.yaml
		cp -a state bare
		sed -i 's/"file_keys"/"unknown"/' bare/declared.json
		exits 2 gyrum check --catalog catalog --state-dir $PWD/bare
		if grep copier said; then exit 1; fi
		exits 2 gyrum check $at
		tr -s ' \n' ' ' <said | grep 'authorized_keys#filed still opens the account copier'`,
}

// announcesNoAccessAgain checks that a hub has read which dropped access it had announced before
// it was started.
func announcesNoAccessAgain(t *testing.T, events []view.Event, started time.Time) {
	for _, event := range events {
		if event.Kind == "host-degraded" && event.At.After(started) {
			t.Errorf("the hub has announced it again: %s", event.Text)
		}
	}
}
