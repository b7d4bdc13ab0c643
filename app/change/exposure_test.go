package change_test

import (
	"os"
	"strings"
	"testing"
	"testing/synctest"

	"gyrum.ai/app/change"
	"gyrum.ai/app/change/changetest"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
)

const plantedSecret = "correct-horse"

// abbreviations keep the resources of the cases short.
var abbreviations = strings.NewReplacer(
	"WHOLE", `content: {secret_ref: "file:/etc/secret"}`,
	"VARS", `vars: {A: {secret_ref: "file:/etc/secret"}}`,
	"INSIDE", `content: "k=${secret:s}", secrets: {s: {secret_ref: "file:/etc/secret"}}`,
	"LINE", `key: k, line: "k=${secret:s}", match: "^k=", secrets: {s: {secret_ref: "file:/etc/secret"}}`,
	"ENTRY", `format: ini, key: k, value: "${secret:s}", secrets: {s: {secret_ref: "file:/etc/secret"}}`,
)

// addPlaces gives a machine a secret, and public and private places for it.
func (b *bench) addPlaces() {
	b.FS.Add("/etc/secret", fsys.Info{Kind: fsys.KindFile, Mode: 0o600, UID: uint32(os.Geteuid())}, plantedSecret)
	b.FS.AddFile("/srv/public", "", 0o644)
	b.FS.AddFile("/srv/private", "own\n", 0o600)
	b.FS.AddDir("/srv/empty", 0o700, 0, 0)
	b.FS.AddLink("/srv/link", "closed", 0)
	for dir, mode := range map[string]uint32{"/srv/open": 0o755, "/srv/closed": 0o750, "/srv/unlisted": 0o711} {
		b.FS.AddDir(dir, mode, 0, 0)
		b.FS.AddFile(dir+"/data", "own\n", 0o644)
	}
}

// declareShort declares resources that are separated by semicolons, and lack their braces.
func (b *bench) declareShort(resources string) {
	var lines []string
	for resource := range strings.SplitSeq(resources, ";") {
		lines = append(lines, "- {type: "+abbreviations.Replace(strings.TrimSpace(resource))+"}\n")
	}
	b.declare(lines...)
}

func (b *bench) chmod(path string, mode uint32) {
	b.t.Helper()
	err := files.WritableOwn(b.FS).Chmod(path, mode, fsys.KindDirectory)
	if err != nil {
		b.t.Fatal(err)
	}
}

// wantBlocked applies, and fails unless an action is blocked with a text and no path changes.
func (b *bench) wantBlocked(q change.Request, text string) {
	b.t.Helper()
	before := b.describeSrv()
	var blocked []string
	for _, it := range b.do(q).want(drift.ExitError).Result.Executed.Items {
		blocked = append(blocked, it.Blocked)
	}

	if !strings.Contains(strings.Join(blocked, "\n"), text) {
		b.t.Errorf("no action is blocked with %q: %q", text, blocked)
	}
	for path, now := range b.describeSrv() {
		was, isOld := before[path]
		if (isOld && was != now) || (!isOld && strings.Contains(b.Content(path), plantedSecret)) {
			b.t.Errorf("%s has changed from %q to %q", path, was, now)
		}
	}
}

// describeSrv describes each path below /srv.
func (b *bench) describeSrv() map[string]string {
	paths := map[string]string{}
	for path, description := range b.FS.Dump() {
		if strings.HasPrefix(path, "/srv/") {
			paths[path] = description
		}
	}
	return paths
}

func TestNothingPrivateIsOpenedWithoutAMode(t *testing.T) {
	const (
		ownMode   = `(mode 0644); write mode: "0600", or "0640" with the group of the service that reads it, or "0644"`
		otherMode = `declare {type: file, path: /srv/public, mode: "0600"}`
	)
	cases := []struct{ resources, blocked string }{
		{`file, path: /srv/key, WHOLE`, ownMode},
		{`file, path: /srv/key, INSIDE`, ownMode},
		{`file, path: /srv/key, WHOLE, once: true`, ownMode},
		{`file, path: /srv/private, WHOLE`, ownMode},
		{`file, path: /srv/unlisted/key, WHOLE`, ownMode},
		{`file, path: /srv/new/sub/key, WHOLE, parents: true`, ownMode},
		{`file, path: /srv/public, WHOLE, mode: keep`, ownMode},
		{`env, path: /srv/public, VARS, mode: keep`, ownMode},
		{`line, path: /srv/public, LINE`, otherMode},
		{`setting, path: /srv/public, ENTRY`, otherMode},
		{`setting, path: /srv/public, ENTRY, create: "0600"`, otherMode},
		{`file, path: /srv/key, content: "", once: true; line, path: /srv/key, LINE`, `give file:/srv/key the mode`},
		{`directory, path: /srv/new, mode: "0755"; file, path: /srv/new/key, WHOLE`, ownMode},

		{`file, path: /srv/key, WHOLE, mode: "0644"`, ""},
		{`file, path: /srv/key, WHOLE, mode: keep`, ""},
		{`env, path: /srv/public, VARS`, ""},
		{`file, path: /srv/closed/key, WHOLE`, ""},
		{`file, path: /srv/link/new/key, WHOLE, parents: true`, ""},
		{`line, path: /srv/private, LINE`, ""},
		{`line, path: /srv/key, LINE, create: "0600"`, ""},
		{`line, path: /srv/public, LINE, create: "0644"`, ""},
		{`line, path: /srv/key, key: a, line: a, create: "0644"; line, path: /srv/key, LINE`, ""},
		{`file, path: /srv/public, mode: "0644"; setting, path: /srv/public, ENTRY`, ""},
		{`setting, path: /srv/public, ENTRY; file, path: /srv/public, mode: "0600"`, ""},
		{`directory, path: /srv/new, mode: "0750"; file, path: /srv/new/key, WHOLE`, ""},
		{`directory, path: /srv/open, mode: "0750"; file, path: /srv/open/key, WHOLE`, ""},
		{`directory, path: /srv/open, recursive: true, file_mode: "0644"; line, path: /srv/open/data, LINE`, ""},

		{`directory, path: /srv/closed`, `write mode: "0750" to keep it private, or "0755" to open it`},
		{`directory, path: /srv/unlisted`, `write mode: "0711"`},
		{`directory, path: /srv/closed, recursive: true`, `write mode: "0750"`},
		{`directory, path: /srv/closed, only_declared: true`, `write mode: "0750"`},
		{`file, path: /srv/private, content: first, once: true`, `write mode: "0600"`},

		{`directory, path: /srv/closed, mode: "0755"`, ""},
		{`directory, path: /srv/closed, mode: keep`, ""},
		{`directory, path: /srv/empty`, ""},
		{`file, path: /srv/private, content: public`, ""},
		{`file, path: /srv/closed/file, content: public, parents: true`, ""},
	}

	changetest.NeedRoot(t)
	synctest.Test(t, func(t *testing.T) {
		store := changetest.Plugins(t)
		for _, c := range fewerIfShort(t, cases) {
			t.Log(c.resources)
			b := newBench(t, store)
			b.addPlaces()
			b.declareShort(c.resources)
			if c.blocked == "" {
				b.do(apply()).want(drift.ExitOK)
				continue
			}

			b.wantBlocked(apply(), c.blocked)
			b.wantBlocked(apply(), c.blocked) // a refused apply does not count as one that has set the mode
		}
	})
}

func TestAModeThatWouldOpenAWrittenSecretIsBlocked(t *testing.T) {
	changetest.NeedRoot(t)
	onMachine(t, func(b *bench) {
		b.addPlaces()
		b.declareShort(`file, path: /srv/closed/key, WHOLE; file, path: /srv/key, WHOLE, mode: "0600"`)
		b.do(apply()).want(drift.ExitOK)

		b.declareShort(`file, path: /srv/key, WHOLE`)
		b.wantBlocked(apply(), "every user could read the secret in /srv/key")
		b.declareShort(`directory, path: /srv/closed, mode: "0755"; file, path: /srv/closed/key, WHOLE`)
		b.wantBlocked(apply(), `give file:/srv/closed/key the mode "0600"`)
	})
}

func TestAPrivateModeThatTheRunSkipsIsNoConsent(t *testing.T) {
	changetest.NeedRoot(t)
	onMachine(t, func(b *bench) {
		b.addPlaces()
		b.declareShort(`file, path: /srv/public, mode: "0600"; line, path: /srv/public, LINE`)
		q := apply()
		q.Selection.Skip = []string{"file"}
		b.wantBlocked(q, "every user could read the secret in /srv/public")
	})
}

func TestAnOpenSecretIsAProblemThatAnUndoMayRestore(t *testing.T) {
	changetest.NeedRoot(t)
	onMachine(t, func(b *bench) {
		b.addPlaces()
		b.FS.AddFile("/srv/key", plantedSecret, 0o644)
		b.declareShort(`file, path: /srv/key, WHOLE`)
		items := b.do(apply()).Result.After.Items
		if len(items) != 1 || items[0].Reason.Code != "open-secret" || !items[0].Reason.Problem {
			t.Fatalf("want the problem, got %+v", items)
		}

		b.declareShort(`file, path: /srv/key, WHOLE, mode: "0600"; directory, path: /srv/open, mode: "0700"`)
		run := b.do(apply()).want(drift.ExitOK).run()
		b.do(undoOf(run)).want(drift.ExitOK)
	})
}

func TestARotationReachesAFileWhoseSecretIsOpenAlready(t *testing.T) {
	changetest.NeedRoot(t)
	onMachine(t, func(b *bench) {
		private := fsys.Info{Kind: fsys.KindFile, Mode: 0o600, UID: uint32(os.Geteuid())}
		b.addPlaces()
		b.FS.AddFile("/srv/key", plantedSecret, 0o644)
		b.declareShort(`file, path: /srv/key, WHOLE; file, path: /srv/copy, WHOLE, mode: "0600"`)
		b.do(apply())

		b.FS.Add("/etc/secret", private, "rotated")
		items := b.do(apply()).Result.After.Items
		if b.Content("/srv/key") != "rotated" || b.Content("/srv/copy") != "rotated" {
			t.Errorf("the rotation has left out a file: %v", b.describeSrv())
		}
		if len(items) != 1 || items[0].Reason.Code != "open-secret" {
			t.Errorf("want the problem, got %+v", items)
		}

		b.FS.Add("/etc/other", private, "another")
		b.declareShort(`file, path: /srv/key, content: {secret_ref: "file:/etc/other"}`)
		b.wantBlocked(apply(), "every user could read the secret in /srv/key")
	})
}

func TestAnUndoRestoresTheModeOfAFileWithAnEntry(t *testing.T) {
	changetest.NeedRoot(t)
	for _, entry := range []string{"line, path: /srv/public, LINE", "setting, path: /srv/public, ENTRY"} {
		onMachine(t, func(b *bench) {
			b.addPlaces()
			before := b.describeSrv()["/srv/public"]
			b.declareShort(`file, path: /srv/public, mode: "0600"; ` + entry)

			run := b.do(apply()).want(drift.ExitOK).run()
			b.do(undoOf(run)).want(drift.ExitOK)
			if after := b.describeSrv()["/srv/public"]; after != before {
				t.Errorf("%s: the file was %s, and is %s", entry, before, after)
			}
		})
	}
}

func TestOnlyADefaultThatGyrumHasAppliedIsOrdinaryDrift(t *testing.T) {
	onMachine(t, func(b *bench) {
		b.addPlaces()
		const made = `directory, path: /srv/new; file, path: /srv/new/page, content: public`
		b.declareShort(made + `; directory, path: /srv/open`)
		b.do(apply()).want(drift.ExitOK)

		b.chmod("/srv/open", 0o700)
		b.wantBlocked(apply(), "/srv/open is private")
		b.wantBlocked(apply(), "/srv/open is private")

		for _, resources := range []string{made, strings.Replace(made, ";", ", parents: true;", 1)} {
			b.declareShort(resources)
			b.do(apply()).want(drift.ExitOK)
			b.chmod("/srv/new", 0o700)
			b.do(apply()).want(drift.ExitOK)
		}

		b.declareShort(strings.Replace(made, ";", `, mode: "0700";`, 1))
		b.do(apply()).want(drift.ExitOK)
		b.declareShort(made)
		b.wantBlocked(apply(), "/srv/new is private")
	})
}

func TestASecretThatWouldBreakItsFileIsNotWritten(t *testing.T) {
	changetest.NeedRoot(t)
	onMachine(t, func(b *bench) {
		b.FS.Add("/etc/secret", fsys.Info{Kind: fsys.KindFile, Mode: 0o600}, `a"b`)
		declare := func(placeholder string) {
			b.declareShort(`file, path: /etc/a.json, mode: "0600", content: '["` + placeholder + `"]', ` +
				`secrets: {s: {secret_ref: "file:/etc/secret"}}`)
		}

		declare("${secret:s}")
		b.wantBlocked(apply(), "breaks the syntax")
		b.wantContent("/etc/a.json", "")

		declare("${secret:s|json}")
		b.do(apply()).want(drift.ExitOK)
		b.wantContent("/etc/a.json", `["a\"b"]`)

		for _, placeholder := range []string{"${secret:s|raw}", "${secret:s}"} { // the file then has the value
			declare(placeholder)
			b.do(apply()).want(drift.ExitOK)
		}
	})
}
