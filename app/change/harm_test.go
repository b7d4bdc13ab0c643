package change_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gyrum.ai/app/change/changetest"
	"gyrum.ai/app/rollout/ledger"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/fsys"
)

// These tests are about what an undo must not destroy, and about files with secrets.

func TestAnUndoOfAManualEditNeedsConsent(t *testing.T) {
	const file, link, list = "/etc/app/file", "/etc/app/link", "/etc/app/list"
	role := func(version string) string {
		return changetest.File(file, version) +
			"- {type: symlink, path: " + link + ", target: " + version + "}\n" +
			"- {type: line, path: " + list + ", key: v, line: v=" + version + ", match: ^v=}\n"
	}
	fail := func(b *bench) {
		b.declareWith(keepsOutage, kept, role("guess"), changetest.Site(changetest.Broken))
		b.do(apply()).want(drift.ExitError)
	}
	edit := func(path string) func(*bench) { return func(b *bench) { appendTo(b.Machine, path, "mine\n") } }
	overwrite := func(b *bench) { b.converge("", role("new")) }
	undoLast := func(b *bench) { b.do(undoOf("last")).want(drift.ExitOK) }
	chmod := func(b *bench) { b.FS.AddFile(file, "new", 0o600) }
	chown := func(b *bench) { b.FS.Add(file, fsys.Info{Kind: fsys.KindFile, Mode: 0o644, UID: 4242}, "new") }

	type steps = []func(*bench)
	for name, c := range map[string]struct {
		steps  steps
		edited string
	}{
		"an edit":                            {steps{edit(file)}, file},
		"an edit beside a line":              {steps{edit(list)}, list},
		"another mode":                       {steps{chmod}, file},
		"another owner":                      {steps{chown}, file},
		"another target":                     {steps{func(b *bench) { b.FS.AddLink(link, "mine", 0) }}, link},
		"an edit after a failed attempt":     {steps{fail, edit(file)}, file},
		"an edit that an attempt has kept":   {steps{edit(list), fail}, list},
		"an edit that an undo has restored":  {steps{edit(file), overwrite, undoLast}, file},
		"two failed attempts":                {steps{fail, fail}, ""},
		"an edit that an attempt has erased": {steps{edit(file), fail}, ""},
		"an edit back to the old content":    {steps{func(b *bench) { b.FS.AddFile(file, "old", 0o644) }}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			onMachine(t, func(b *bench) {
				b.FS.AddFile(list, "first\n", 0o644)
				b.converge("", role("old"))
				run := b.converge("", role("new")).run()
				for _, step := range c.steps {
					step(b)
				}

				if c.edited != "" {
					before := b.Content(c.edited)
					b.do(undoOf(run)).want(drift.ExitRefused, "discards manual edits of: "+c.edited+"\n")
					b.wantContent(c.edited, before)
					b.do(overruling(run)).want(drift.ExitOK)
				} else {
					b.do(undoOf(run)).want(drift.ExitOK)
				}
				b.wantContent(file, "old")
				b.wantContent(list, "first\nv=old\n")
			})
		})
	}
}

func TestADefaultModeIsNoManualEdit(t *testing.T) {
	onMachine(t, func(b *bench) {
		b.FS.Add("/etc/app/file", fsys.Info{Kind: fsys.KindFile, Mode: 0o664, UID: 4242, GID: 4242}, "old")
		b.FS.AddDir("/etc/app/dir", 0o775, 4242, 4242)
		b.converge("", "- {type: file, path: /etc/app/file, content: new}\n- {type: directory, path: /etc/app/dir}\n")
		b.do(undoOf("last")).want(drift.ExitOK)
	})
}

func TestAnUndoRestoresASecretInAPublicFile(t *testing.T) {
	changetest.NeedRoot(t)
	onMachine(t, func(b *bench) {
		for _, mode := range []string{"0644", "0600"} {
			b.setSecret("secret " + mode)
			b.converge("", "- {type: file, path: /etc/app/key, mode: '"+mode+"', content: "+secretRef+"}\n")
		}
		b.do(undoOf("last")).want(drift.ExitOK)
		b.wantContent("/etc/app/key", "secret 0644")
	})
}

func TestAManualEditDoesNotStopTheTimer(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		b.converge("", changetest.File("/srv/file", "old"))
		b.declare(kept, changetest.File("/srv/file", "new"))
		b.do(applyWithin(time.Minute)).want(drift.ExitOK)
		appendTo(b.Machine, "/srv/file", "mine")

		wait(time.Hour)
		b.wantContent("/srv/file", "old")
	})
}

const secretRef = `{secret_ref: "file:/etc/secret"}`

// dropSealedCopies leaves the state as release 0.11.0 did, or as the limit on all copies does.
func (b *bench) dropSealedCopies() {
	copies, _ := filepath.Glob(b.StateDir + "/contents/*.sealed") // the pattern is valid
	for _, name := range copies {
		if err := os.Remove(name); err != nil {
			b.t.Fatal(err)
		}
	}
}

func TestAnUndoRestoresFilesWithSecrets(t *testing.T) {
	changetest.NeedRoot(t)
	const file = "/etc/app/private"
	declare := func(kind, fields string) string {
		return "- {type: " + kind + ", path: " + file + ", mode: '0600', " + fields + "}\n"
	}
	whole := declare("file", "content: "+secretRef)
	env := declare("env", "vars: {WORKERS: '2', TOKEN: "+secretRef+"}")
	inside := declare("file", "content: 'a ${secret:s}', secrets: {s: "+secretRef+"}")
	template := declare("file", "content: {secret_ref: 'file:/etc/template'}, secrets: {s: "+secretRef+"}")

	for name, c := range map[string]struct{ old, new string }{
		"a whole secret":          {whole, whole},
		"a variable":              {env, strings.Replace(env, "'2'", "'64'", 1)},
		"a dropped variable":      {env, declare("env", "vars: {WORKERS: '2'}")},
		"a placeholder":           {inside, inside},
		"an encrypted template":   {template, template},
		"plain text in its place": {whole, declare("file", "content: plain")},
		"a removed file":          {inside, "- {type: file, path: " + file + ", state: absent}\n"},
	} {
		t.Run(name, func(t *testing.T) {
			onMachine(t, func(b *bench) {
				private := fsys.Info{Kind: fsys.KindFile, Mode: 0o600}
				b.FS.Add("/etc/template", private, "needle ${secret:s}")
				b.setSecret("needle-one")
				b.converge("", c.old)
				before := b.Content(file)
				b.setSecret("needle-two")
				b.converge("", c.new)
				after := b.Content(file)

				b.do(undoOf("last")).want(drift.ExitOK).lacks("needle").lacks("cannot be undone")
				b.wantContent(file, before)
				b.do(undoOf("last")).want(drift.ExitOK).lacks("needle")
				b.wantContent(file, after)

				copies, _ := filepath.Glob(b.StateDir + "/*/*") // the pattern is valid
				for _, name := range copies {
					if content, _ := os.ReadFile(name); strings.Contains(string(content), "needle") {
						b.t.Errorf("%s has a secret", name)
					}
				}
			})
		})
	}
}

func TestAnUndoWithoutACopyIsDoneButExitsWith2(t *testing.T) {
	changetest.NeedRoot(t)
	const key = "- {type: file, path: /srv/key, mode: '0600', content: " + secretRef + "}\n"
	for _, note := range []string{"old", "new"} {
		onServer(t, annsRule, func(b *bench) {
			b.setSecret("old")
			b.converge("", key, changetest.File("/srv/note", "old"))
			b.setSecret("new")
			run := b.converge("", key, changetest.File("/srv/note", note)).run()
			b.dropSealedCopies()

			undone := b.do(undoOf("last")).want(drift.ExitDrift, "it cannot restore /srv/key")
			b.wantContent("/srv/note", "old")
			b.wantContent("/srv/key", "new")
			if !ledger.Journal(b.StateDir).WasUndone(run) {
				b.t.Errorf("the run does not count as undone:\n%s", undone.text)
			}
		})
	}
}
