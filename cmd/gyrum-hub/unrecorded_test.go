package main

import (
	"crypto/tls"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/nats-io/nats.go"

	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/view"
)

// connect asks the broker to accept the credentials of a host.
func (h *testHost) connect() error {
	url := strings.Replace(h.f.address, "https", "wss", 1) + message.NATSPath
	conn, err := nats.Connect(url, nats.Secure(&tls.Config{InsecureSkipVerify: true}), nats.Timeout(patience),
		nats.UserJWTAndSeed(h.joined.Credentials, h.joined.Seed))
	if err == nil {
		conn.Close()
	}
	return err
}

func (h *testHost) isRefused() {
	h.f.t.Helper()
	eventually(h.f.t, "the broker refuses "+h.name, func() error {
		return wantError(h.connect(), "Authorization Violation")
	})
}

// publishWith runs gyrum fleet publish. Unless typed is empty, it has a terminal with that input.
func (f *testFleet) publishWith(flags, typed string) string {
	f.t.Helper()
	line := "gyrum fleet publish --catalog " + f.dir + " " + flags
	if typed != "" {
		line = "echo " + typed + " | script -qec '" + line + "' /dev/null"
	}
	out, err := f.run(line)
	if err != nil {
		f.t.Fatalf("%s: %v: %s", line, err, out)
	}
	return strings.Join(strings.Fields(out), " ")
}

func TestTheFirstPublishAfterARestoreOffersToRevoke(t *testing.T) {
	const question, command = "Revoke their access?", "gyrum fleet remove web-3"
	f := newGuardedFleet(t)
	f.write(signers, f.signers())
	f.write("catalog.yaml", "strict: true\n") // one person signs
	pool := f.newPool("1h", 1)
	f.joinAll()
	machine, removed := f.joinPool(*pool), f.hosts["web-3"]
	for _, h := range []*testHost{f.hosts["web-1"], f.hosts["web-2"], removed, machine} {
		h.stop()
		h.stopped()
	}

	dir := t.TempDir()
	commands, file := &flags{config: filepath.Join(dir, "config.yaml"), state: f.state}, filepath.Join(dir, "hub.tar")
	noError(t, os.WriteFile(commands.config, []byte("disk: 1\nmessages: "+f.broker.Address()+"\n"), 0o600))
	noError(t, commands.backup(t.Context(), file))
	restore := func(role view.Role) {
		f.stop()
		<-f.end
		commands.state = filepath.Join(t.TempDir(), "hub")
		noError(t, commands.restore(t.Context(), file))
		f.settings = func(c *config) { c.People[0].Role = role }
		f.start(commands.state)
		noError(t, removed.connect())
	}
	keeps := func(when, out string, asks, advises bool) {
		t.Helper()
		if strings.Contains(out, question) != asks || strings.Contains(out, command) != advises {
			t.Errorf("%s: %s", when, out)
		}
		noError(t, removed.connect())
	}

	noError(t, os.Remove(filepath.Join(f.dir, "hosts/web-3.yaml")))
	keeps("without a restore", f.publishWith("", "yes"), false, true)
	f.must(http.MethodDelete, "/infra/hosts/web-3", nil, nil)
	removed.isRefused()

	restore(view.Admin)
	keeps("without a terminal", f.publishWith("", ""), false, true)
	restore(view.Admin)
	keeps("going back", f.publishWith("--force", "yes"), false, true)
	restore(view.Approver)
	keeps("no admin", f.publishWith("", "yes"), false, true)
	restore(view.Admin)
	keeps("declined", f.publishWith("", "no"), true, true)
	keeps("a later publish", f.publishWith("", "yes"), false, true)

	restore(view.Admin)
	keeps("staged", f.publishWith("--to web-1", "yes"), false, false)
	wantText(t, f.publishWith("", "yes"), "nor a pool: web-3 ", question, "revoked web-3")
	removed.isRefused()
	noError(t, f.hosts["web-1"].connect())
	noError(t, machine.connect())
	if out := f.publishWith("", "yes"); strings.Contains(out, "web-3") {
		t.Errorf("it is still a member: %s", out)
	}
}
