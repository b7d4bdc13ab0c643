package member

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/release"
	"gyrum.ai/app/protocol/signature"
	"gyrum.ai/app/protocol/signature/signaturetest"
	"gyrum.ai/engine"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/util/seed"
)

var alice, bob, carol, ci = signaturetest.New("alice"), signaturetest.New("bob"), signaturetest.New("carol"), signaturetest.New("ci")

// approvers returns a signers file in which ci publishes and the others approve.
func approvers(keys ...*signaturetest.Key) string {
	text := `ci namespaces="catalog@gyrum.ai" ` + ci.Public() + "\n"
	for _, k := range keys {
		text += k.Name + " " + k.Public() + "\n"
	}
	return text
}

// publisher makes releases for one host. No hub checks them on the way.
type publisher struct {
	t       *testing.T
	host    *Member
	files   map[string]string
	hub     string
	now     time.Time
	status  release.PolicyStatus
	content map[string][]byte
}

func (p *publisher) ok(err error) {
	p.t.Helper()
	if err != nil {
		p.t.Fatal(err)
	}
}

// newPublisher returns a publisher whose host has installed a catalog with a two-person rule.
func newPublisher(t *testing.T) *publisher {
	p := &publisher{t: t, hub: "pin", now: time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC), content: map[string][]byte{}, files: map[string]string{
		"signers": approvers(alice, bob),
		"catalog.yaml": "approvals: {people: 2}\nenforce: [base, symlink]\n" +
			"freeze: [{from: 2020-02-01, until: 2020-02-09, reason: holiday, where: {site: fra}}]\n" +
			"ignore: [{resource: 'file:/etc/token', until: 2020-02-09, reason: migration}]\n",
		"hosts/web-1.yaml": "name: web-1\nlabels: {site: fra}\nroles: [base, symlink, web]\n",
		"host-roles/base.yaml": "role: base\nversion: 1\nresources:\n  - {type: file, path: /etc/issue, source: issue}\n" +
			"  - {type: file, path: /etc/token, mode: '0600', content: {secret_ref: 'age:secrets/token.age'}}\n",
		"host-roles/base/files/issue": "hello",
		"secrets/token.age":           "age-encryption.org/v1\nciphertext",
		"host-roles/symlink.yaml":     "role: symlink\nversion: 1\nresources:\n  - {type: directory, path: /srv}\n",
		"host-roles/web.yaml":         "role: web\nversion: 1\nresources:\n  - {type: file, path: /etc/motd, content: hello}\n",
	}}
	p.join()
	p.ok(p.install(p.release(alice)))
	return p
}

// join replaces the host with a new one that was invited with the catalog's signers.
func (p *publisher) join() {
	p.host = member(p.t)
	p.host.Hub.Pin, p.host.SignersFile = p.hub, filepath.Join(p.t.TempDir(), "signers")
	p.ok(os.WriteFile(p.host.SignersFile, []byte(p.files["signers"]), 0o644))
	p.host.Digest = func(dir string) (string, error) {
		c, err := catalog.Open(dir)
		p.ok(err)
		defer c.Close()
		plan, _ := c.Host("web-1")
		return plan.Digest, nil
	}
}

func (p *publisher) edit(name, from, to string) {
	if !strings.Contains(p.files[name], from) {
		p.t.Fatalf("%s lacks %q", name, from)
	}
	p.files[name] = strings.Replace(p.files[name], from, to, 1)
}

// pack returns the catalog as a release, a minute after the previous one.
func (p *publisher) pack() (*release.Builder, *release.Draft) {
	dir := p.t.TempDir()
	for name, text := range p.files {
		name = filepath.Join(dir, name)
		p.ok(errors.Join(os.MkdirAll(filepath.Dir(name), 0o755), os.WriteFile(name, []byte(text), 0o644)))
	}
	store, err := engine.OpenPlugins(fstest.MapFS{}, "", nil)
	p.ok(err)
	defer store.Close()
	c, err := engine.OpenCatalog(dir, store)
	p.ok(err)
	defer c.Close()
	p.now = p.now.Add(time.Minute)
	b, err := release.Pack(c, p.now)
	p.ok(err)
	d, err := b.Draft(p.hub, p.files["signers"], &p.status, func(digest string) ([]byte, error) { return p.content[digest], nil })
	p.ok(err)
	return b, d
}

// release returns a ticket from ci with a new policy that these keys have signed, or with the last policy if there are none.
func (p *publisher) release(keys ...*signaturetest.Key) *release.Ticket {
	b, d := p.pack()
	if len(keys) == 0 {
		d.Keep()
		return p.sign(b)
	}
	for _, k := range keys {
		for _, namespace := range []string{signature.Approval, signature.Catalog} {
			d.Signed.Signatures = append(d.Signed.Signatures, string(k.Sign(namespace, []byte(d.Signed.Text))))
		}
	}
	d.Adopt()
	p.status.History = p.status.History.With(d.Signed, p.hub)
	p.status.Current, _ = d.Signed.Read(p.hub)
	return p.sign(b)
}

func (p *publisher) sign(b *release.Builder) *release.Ticket {
	maps.Copy(p.content, b.Content)
	tickets, err := b.Tickets(func(text []byte) ([]byte, error) { return ci.Sign(signature.Catalog, text), nil })
	p.ok(err)
	return tickets["web-1"]
}

func (p *publisher) offer(t *release.Ticket) error {
	_, err := p.host.install(p.t.Context(), t, func(_ context.Context, digest string) ([]byte, error) { return p.content[digest], nil })
	return err
}

func (p *publisher) install(t *release.Ticket) error {
	return errors.Join(p.offer(t), p.host.writeSigners(p.t.Context()))
}

// state returns the host's signers file and the place of its catalog.
func (p *publisher) state() (signers, dir string) {
	raw, err := os.ReadFile(p.host.SignersFile)
	p.ok(err)
	dir, err = filepath.EvalSymlinks(filepath.Join(string(p.host.folder), catalogLink))
	p.ok(err)
	return string(raw), dir
}

func (p *publisher) refuses(t *release.Ticket, why string) {
	p.t.Helper()
	signers, dir := p.state()
	err := p.install(t)
	if s, d := p.state(); err == nil || !strings.Contains(err.Error(), why) || s != signers || d != dir {
		p.t.Fatalf("want %q and no change, got %v, %s, %s", why, err, s, d)
	}
}

func (p *publisher) accepts(t *release.Ticket) {
	p.t.Helper()
	_, before := p.state()
	p.ok(p.install(t))
	if signers, dir := p.state(); signers != p.files["signers"] || dir == before {
		p.t.Fatalf("the host has %s with the signers\n%s", dir, signers)
	}
}

func TestPolicyChangesNeedTwoApprovers(t *testing.T) {
	const settings, web, motd = "catalog.yaml", "host-roles/web.yaml", "type: file, path: /etc/motd, content: hello"
	for name, edit := range map[string][3]string{
		"enforce a role":           {settings, "[base,", "[web, base,"},
		"stop enforcing":           {settings, "[base, ", "["},
		"remove approvals":         {settings, "approvals: {people: 2}\n", ""},
		"lower approvals":          {settings, "people: 2", "people: 1"},
		"shorten a freeze":         {settings, "02-09", "02-02"},
		"postpone a freeze":        {settings, "02-01", "02-08"},
		"relabel out of a freeze":  {"hosts/web-1.yaml", "fra", "ams"},
		"unassign":                 {"hosts/web-1.yaml", "base, ", ""},
		"ignore for longer":        {settings, "migration}", "migration}, {resource: 'file:/etc/t*', until: 2021-01-01, reason: x}"},
		"enforced resource":        {"host-roles/base.yaml", "/etc/issue", "/etc/profile"},
		"enforced source":          {"host-roles/base/files/issue", "hello", "bye"},
		"enforced secret":          {"secrets/token.age", "ciphertext", "another"},
		"type named like the role": {web, motd, "type: symlink, path: /etc/motd, target: /srv"},
		"role with signers":        {web, "/etc/motd", "/etc/gyrum/signers"},
		"role with a signer":       {web, motd, "type: line, path: /etc/gyrum/signers, key: mallory, line: mallory"},
		"add a signer":             {"signers", "bob ", "carol " + carol.Public() + "\nbob "},
		"promote the publisher":    {"signers", "catalog@", "*@"},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPublisher(t)
			p.edit(edit[0], edit[1], edit[2])
			bare, d := p.pack()
			if len(d.Changes) == 0 {
				t.Error("the publisher sees no policy change")
			}
			if edit[0] != "signers" { // they travel only in a new policy
				p.refuses(p.sign(bare), "release refused")
				p.refuses(p.release(), "release refused")
			}
			p.refuses(p.release(alice, alice, ci, carol), "release refused")
			p.accepts(p.release(alice, bob))
		})
	}
}

func TestThePublisherAloneChangesTheRest(t *testing.T) {
	p := newPublisher(t)
	for i, change := range []func(){
		func() { p.edit("host-roles/web.yaml", "hello", "bye") },
		func() { p.edit("host-roles/base.yaml", "version: 1", "version: 2 # comment") },
		func() { p.files["hosts/web-2.yaml"] = "name: web-2\nroles: [web]\n" },
		func() { p.now = p.now.AddDate(1, 0, 0) }, // the freeze and the ignore rule end
		func() { p.files["catalog.yaml"], _, _ = strings.Cut(p.files["catalog.yaml"], "freeze") },
	} {
		change()
		if _, d := p.pack(); len(d.Changes) > 0 {
			t.Errorf("step %d: %q", i, d.Changes)
		}
		p.accepts(p.release())
	}
	p.edit("catalog.yaml", "approvals: {people: 2}\n", "")
	p.accepts(p.release(alice, bob))
	p.edit("catalog.yaml", "[base,", "[web, base,")
	p.accepts(p.release())
	p.files["signers"] = approvers(carol)
	p.refuses(p.release(carol), "0 of 1")
	p.accepts(p.release(ci))
}

func TestHostsFollowMissedSignerChanges(t *testing.T) {
	random, p := seed.Rand(t), newPublisher(t)
	keys, rotations := []*signaturetest.Key{alice, bob}, 0
	for step := range 40 {
		signing := keys
		if random.IntN(2) == 0 {
			keys, rotations = []*signaturetest.Key{keys[1], signaturetest.New(keys[0].Name)}, rotations+1
			p.files["signers"] = approvers(keys...)
		} else {
			p.files["host-roles/base/files/issue"] += "!"
		}
		if ticket := p.release(signing...); random.IntN(6) == 0 || step == 39 {
			p.accepts(ticket)
		}
	}
	if n := len(p.status.History); n > rotations+2 {
		t.Errorf("the history has %d policies after %d changes of signers", n, rotations)
	}
	p.files["signers"] = approvers(alice, bob)
	p.refuses(p.release(alice, bob), "0 of 2")
}

func TestAPolicyCannotBeReplayed(t *testing.T) {
	p := newPublisher(t)
	earlier := p.status
	p.edit("host-roles/base/files/issue", "hello", "bye")
	p.accepts(p.release(alice, bob))
	p.edit("host-roles/base/files/issue", "bye", "hello")
	p.status = earlier
	p.now = p.now.Add(-time.Minute) // even with the date of the installed release
	p.refuses(p.release(), "release refused")
	p.refuses(p.release(), "release refused")
	p.hub = "staging"
	p.refuses(p.release(alice, bob), "another hub")
}

func TestAKeyThatExpiresWhileAHostIsAway(t *testing.T) {
	for _, away := range []bool{true, false} {
		p := newPublisher(t)
		p.files["signers"] = approvers(alice, carol) + `bob valid-before="20200110Z" ` + bob.Public() + "\n"
		p.accepts(p.release(alice, bob))
		if signed := p.now; !away {
			p.now = signed.AddDate(0, 0, 20)
			p.accepts(p.release())
			p.now = signed // backdated
		}
		p.files["signers"] = approvers(alice, carol)
		p.release(alice, bob)
		if p.now = p.now.AddDate(0, 0, 30); away {
			p.accepts(p.release())
		} else {
			p.refuses(p.release(), "1 of 2")
		}
	}
}

func TestPublishingAfterARestore(t *testing.T) {
	p := newPublisher(t)
	backup := p.status
	p.files["signers"] = approvers(alice, carol)
	p.accepts(p.release(alice, bob))
	p.status = backup
	p.refuses(p.release(), "after a restore")
	p.accepts(p.release(alice)) // the host has this policy already
	p.edit("host-roles/base/files/issue", "hello", "bye")
	p.accepts(p.release(alice, carol))
}

func TestSignersChangeBetweenInvitationAndJoin(t *testing.T) {
	p := newPublisher(t)
	p.join()
	p.files["signers"] = approvers(alice, carol)
	p.ok(p.install(p.release(alice, bob)))
	if signers, _ := p.state(); signers != p.files["signers"] {
		t.Errorf("the host trusts\n%s", signers)
	}
}

func TestAnUpgradedHostDerivesItsPolicy(t *testing.T) {
	p := newPublisher(t)
	bare, _ := p.pack()
	p.accepts(p.sign(bare))
	p.ok(os.Remove(state.Policy.Path(string(p.host.folder))))
	p.accepts(p.release())
	p.edit("catalog.yaml", "[base,", "[web, base,")
	p.refuses(p.release(alice), "release refused")
	p.accepts(p.release(alice, bob))
}

// The agent may be killed after it has accepted new signers and before it has written their file.
func TestAcceptedSignersCountAtOnce(t *testing.T) {
	p := newPublisher(t)
	p.files["signers"] = approvers(alice, carol)
	ticket := p.release(alice, bob)
	p.ok(p.offer(ticket))
	var site approval.Site
	p.ok(p.host.trust(&site))
	if may := strings.Join(site.Signers.May(signature.Approval), " "); may != "alice carol" || site.People != 2 {
		t.Errorf("%d of %s may approve", site.People, may)
	}
	p.ok(p.install(ticket))
	if signers, _ := p.state(); signers != p.files["signers"] {
		t.Errorf("the file has\n%s", signers)
	}
}

func TestAHubCannotSwapTheGuards(t *testing.T) {
	p := newPublisher(t)
	p.edit("host-roles/base/files/issue", "hello", "bye")
	ticket := p.release(alice, bob)
	p.content[p.status.Current.Guards] = json.RawMessage("[]")
	p.refuses(ticket, "signed digest")
}

func TestAPolicyMustNotLockEverybodyOut(t *testing.T) {
	for signers, want := range map[string]string{
		approvers(alice): "only 1",
		approvers(alice) + "alice " + bob.Public():                       "only 1",
		approvers(alice) + `bob valid-before="20200101" ` + bob.Public(): "only 1",
		`alice namespaces="approval@gyrum.ai" ` + alice.Public():         "no key may sign",
	} {
		if err := (release.Policy{Signers: signers, People: 2}).Check(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", signers, err)
		}
	}
}
