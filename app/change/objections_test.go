package change_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"math/big"
	"slices"
	"strings"
	"testing"
	"time"

	"gyrum.ai/app/change"
	"gyrum.ai/app/change/changetest"
	"gyrum.ai/app/rollout/ledger"
	"gyrum.ai/app/ui/filediff"
	"gyrum.ai/engine"
	"gyrum.ai/internal/drift"
)

// These tests are about what speaks against an undo, and about what an undo holds back.

func (r result) lacks(phrase string) result {
	r.t.Helper()
	if strings.Contains(r.text, phrase) {
		r.t.Fatalf("the output has %q:\n%s", phrase, r.text)
	}
	return r
}

// answering runs a request at a terminal, and calls see with its plan before it says yes.
func (b *bench) answering(q change.Request, see func(*change.Outcome)) result {
	runner := b.Runner(b.catalog, terminal)
	runner.Ask = func(o *change.Outcome) (bool, error) {
		see(o)
		return true, nil
	}
	q.AutoConfirm = false
	return b.doWith(runner, q)
}

func TestAnUndoOfLaterWorkNeedsConsent(t *testing.T) {
	changetest.NeedRoot(t)
	onServer(t, annsRule, func(b *bench) {
		ann := lines(entry{kind: "guest", name: "ann"})
		first := b.converge("", ann).run()
		b.declare(kept, ann, lines(entry{kind: "guest", name: "bob"}))
		asBob := b.Runner(b.catalog, terminal)
		asBob.Confirmer.SudoUser = "bob"
		b.doWith(asBob, apply()).want(drift.ExitOK)

		refused := b.do(undoOf(first)).want(drift.ExitRefused, "ssh_key:bob#bob, by bob in the apply", "revert only")
		byHash := change.Request{Kind: change.Undo, Run: first, ConfirmPlan: refused.Plan.PlanHash}
		b.do(byHash).want(drift.ExitRefused, "discard later work")
		b.wantFacts(true, bobsKeys+" bob0", motd)

		b.answering(undoOf(first), func(o *change.Outcome) {
			if !slices.Equal(o.Objections, []string{"discard later work"}) {
				b.t.Errorf("the question has the objections %q", o.Objections)
			}
		}).want(drift.ExitOK)
		b.wantFacts(false, bobsKeys+" bob0")
	})
}

func TestAnUndoNamesTheKeysThatSomebodyHasAdded(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		b.converge("", lines(entry{kind: "guest", name: "ann"}))
		appendTo(b.Machine, bobsKeys, publicKey("by-hand")+"\n")

		b.do(undoOf("last")).want(drift.ExitRefused, bobsKeys+" (SSH key ann0, by-hand)")
	})
}

func TestAnUndoNamesTheLaterFilesOfAUserThatItRemoves(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		account := lines(entry{kind: "account", name: "cy"})
		first := b.converge("", account).run()
		b.converge("", account, "- {type: file, path: /srv/notes, content: mine, owner: cy}\n")

		b.do(undoOf(first)).want(drift.ExitRefused, "file:/srv/notes, by ")
		b.wantFacts(true, "user:cy")
	})
}

func TestWhatDoesNotBlockAnUndo(t *testing.T) {
	const other = "/etc/app/other.conf"
	site := func(config, more string) string {
		return changetest.File(other, more) + strings.Replace(changetest.Site(config), "[", `["file:`+other+`", `, 1)
	}
	for name, meanwhile := range map[string]func(*bench){
		"a later restart of the same service": func(b *bench) { b.converge("", site("new", "changed")) },
		"a later change that was undone": func(b *bench) {
			b.do(undoOf(b.converge("", site("newer", "")).run())).want(drift.ExitOK)
		},
		"an apply that has overwritten a manual edit": func(b *bench) {
			appendTo(b.Machine, changetest.AppConfig, "mine")
			b.converge("", site("new", ""))
		},
		"a later attempt that has failed": func(b *bench) {
			b.declareWith(keepsOutage, kept, site(changetest.Broken, ""))
			b.do(apply()).want(drift.ExitError)
		},
	} {
		t.Run(name, func(t *testing.T) {
			onMachine(t, func(b *bench) {
				b.converge("", site("old", ""))
				run := b.converge("", site("new", "")).run()
				meanwhile(b)

				b.do(undoOf(run)).want(drift.ExitOK).lacks("later work")
				b.wantContent(changetest.AppConfig, "old")
			})
		})
	}
}

func TestAPlainUndoDoesNotReturnToAFailure(t *testing.T) {
	onMachine(t, func(b *bench) {
		b.converge("", changetest.Site("old"))
		b.declareWith(keepsOutage, kept, changetest.Site(changetest.Broken))
		b.do(apply()).want(drift.ExitError)
		b.converge("", changetest.Site("fixed"))

		b.do(undoOf("last")).want(drift.ExitRefused, "with which systemd_unit:app.service has failed").lacks("go back")
		b.wantContent(changetest.AppConfig, "fixed")

		b.converge("", changetest.Site("later"))
		b.do(undoOf("last")).want(drift.ExitOK).lacks("has failed")
		b.wantContent(changetest.AppConfig, "fixed")
	})
}

func TestAPartialUndoAfterARepair(t *testing.T) {
	changetest.NeedRoot(t)
	const note = "/etc/app/note"
	unit := strings.TrimPrefix(changetest.Site(""), changetest.File(changetest.AppConfig, ""))
	secretAt := func(path string) string {
		return "- {type: file, path: " + path + ", mode: '0600', content: {secret_ref: 'file:/etc/secret'}}\n"
	}
	inSecret := func(string) string { return secretAt(changetest.AppConfig) }
	besideSecret := func(version string) string {
		return secretAt("/etc/app/key") + changetest.File(changetest.AppConfig, version)
	}

	const noteReader = "- {type: systemd_unit, name: ssh.service, state: started, restart_on: ['file:" + note + "']}\n"

	for name, c := range map[string]struct {
		config func(version string) string
		// withRepair is what the repairing apply declares besides the configuration.
		withRepair string
		isRefused  bool
	}{
		"the repair stays":             {inSecret, changetest.File(note, "new"), false},
		"another service restarts":     {inSecret, changetest.File(note, "new") + noteReader, false},
		"the repair would go":          {besideSecret, "", true},
		"the service would be stopped": {inSecret, unit, true},
	} {
		t.Run(name, func(t *testing.T) {
			onMachine(t, func(b *bench) {
				b.setSecret("old")
				b.converge("", c.config("old"), unit, changetest.File(note, "old"))

				b.setSecret(changetest.Broken)
				b.declareWith(keepsOutage, kept, c.config(changetest.Broken), unit)
				b.do(apply()).want(drift.ExitError)

				b.setSecret("fixed")
				b.converge("", c.config("fixed"), c.withRepair)
				b.dropSealedCopies()

				undone := b.do(undoOf("last"))
				if c.isRefused {
					undone.want(drift.ExitRefused, "cannot be undone", "known failure")
				} else {
					undone.want(drift.ExitDrift, "cannot be undone").lacks("has failed")
				}
				b.wantContent(changetest.AppConfig, "fixed")
				b.wantContent(note, "old")
			})
		})
	}
}

func TestTheFirstAttemptMayBeInAnotherFile(t *testing.T) {
	const other = "/etc/app/other.conf"
	site := func(config, more string) string {
		return changetest.File(other, more) + strings.Replace(changetest.Site(config), "[", `["file:`+other+`", `, 1)
	}
	onMachine(t, func(b *bench) {
		b.converge("", site("old", "old"))
		b.declareWith(keepsOutage, kept, site(changetest.Broken, "old"))
		first := b.do(apply()).want(drift.ExitError).run()
		b.declareWith(keepsOutage, kept, site(changetest.Broken, "guess"))
		b.do(apply()).want(drift.ExitError)

		b.do(undoOf("last")).want(drift.ExitRefused, "to go back before that failure", first)
		b.do(undoOf(first)).want(drift.ExitOK, "later failed runs stay", other)
		b.wantContent(changetest.AppConfig, "old")
	})
}

func TestAnUndoOfAModeWarnsOfLaterText(t *testing.T) {
	const file = "/etc/app/app.env"
	withMode := func(mode, content string) string {
		return "- {type: file, path: " + file + ", mode: '" + mode + "', content: " + content + "}\n"
	}
	onMachine(t, func(b *bench) {
		b.converge("", withMode("0644", "public"))
		closed := b.converge("", withMode("0600", "public")).run()
		b.converge("", withMode("0600", "private"))

		b.do(undoOf(closed)).want(drift.ExitRefused, "may reveal a secret")
	})
}

func TestNothingRefusesAnAutomaticUndo(t *testing.T) {
	const site = changetest.Sites + "/a.conf"
	onServer(t, annsRule, func(b *bench) {
		b.FS.AddFile(site, changetest.Broken, 0o644) // nginx -t would refuse its return
		b.declare(changetest.File(site, "listen 1;"))
		b.do(applyWithin(time.Minute)).want(drift.ExitOK)
		wait(time.Hour)
		b.wantContent(site, changetest.Broken)
		b.wantSettled()

		b.do(undoOf(b.do(applyWithin(time.Minute)).run())).want(drift.ExitOK)
		b.wantContent(site, changetest.Broken)

		b.overSSH(undoOf(b.do(apply()).run())).want(drift.ExitOK) // as after a failed soak
		b.wantContent(site, changetest.Broken)

		b.do(undoOf(b.do(apply()).run())).want(drift.ExitError, "nginx would not start")
	})
}

func TestARefusedFileHoldsBackOnlyItsService(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		const first, second, note = changetest.Sites + "/a.conf", changetest.Sites + "/b.conf", "/srv/note"
		b.converge("", changetest.File(first, "listen 1;"))
		moved := changetest.File(first, "listen 2;") + changetest.File(note, "new")
		run := b.converge("", moved).run()
		b.converge("", moved, changetest.File(second, "listen 1;"))

		if r := b.do(undoOf(run)).want(drift.ExitError, "a duplicate default server"); !r.IsRefused {
			b.t.Error("the refusal cannot be overruled")
		}
		b.wantContent(first, "listen 2;")
		b.wantFacts(false, note)

		b.do(overruling(run)).want(drift.ExitOK).lacks("changed again")
		b.wantContent(first, "listen 1;")
	})
}

func TestThePlanOfAnUndoShowsTheLinesOfAnEditedFileThatGoes(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		b.converge("", changetest.File("/srv/new", "declared\n"))
		appendTo(b.Machine, "/srv/new", "my repair\n")

		b.answering(undoOf("last"), func(o *change.Outcome) {
			for _, isTerminal := range []bool{true, false} {
				detail := filediff.Detail{Terminal: isTerminal, Edited: o.EditedSince}
				linesOf := filediff.OfPlan(b.t.Context(), o.Engine, o.Plan.Items, detail, true)
				var shown []string
				for _, it := range o.Plan.Items {
					lines, _ := linesOf(it)
					shown = append(shown, lines...)
				}
				if slices.Contains(shown, "- my repair") != isTerminal || slices.Contains(shown, "- hello") {
					b.t.Errorf("with a terminal %t, the plan shows %q", isTerminal, shown)
				}
			}
		}).want(drift.ExitOK)
	})
}

// newCertificate returns a certificate and its key.
func newCertificate(t *testing.T) (certificate, key string) {
	public, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: time.Now().AddDate(1, 0, 0)}
	signed, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	if err != nil {
		t.Fatal(err)
	}
	encoded, err := x509.MarshalPKCS8PrivateKey(private)
	if err != nil {
		t.Fatal(err)
	}
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: signed})),
		string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: encoded}))
}

func TestACertificateStaysWithItsKey(t *testing.T) {
	changetest.NeedRoot(t)
	onServer(t, annsRule, func(b *bench) {
		const key = `- {type: file, path: /srv/key, mode: "0600", content: {secret_ref: "file:/etc/secret"}}` + "\n"
		renew := func(note string) string {
			certificate, secret := newCertificate(b.t)
			other, _ := newCertificate(b.t)
			b.setSecret(secret)
			b.converge("", key, changetest.File("/srv/crt", certificate), changetest.File("/srv/other", other+note))
			return certificate
		}
		renew("old")
		certificate := renew("new")
		b.dropSealedCopies()

		b.do(undoOf("last")).want(drift.ExitDrift, "file /srv/crt: it stays, because it belongs to the key /srv/key")
		b.wantContent("/srv/crt", certificate)
		if !strings.HasSuffix(b.Content("/srv/other"), "old") {
			b.t.Error("the certificate of another key was not restored")
		}
	})
}

func TestAPlanKnowsThatItsChangeWasUndone(t *testing.T) {
	onMachine(t, func(b *bench) {
		repeated := func(content string) []string {
			b.declare(kept, changetest.Site(content))
			plan, err := b.open().Check(b.t.Context(), engine.CheckOptions{})
			if err != nil {
				b.t.Fatal(err)
			}
			ids, _ := ledger.Journal(b.StateDir).UndoneIn(plan.Items)
			return ids
		}
		b.converge("", changetest.Site("old"))
		b.do(undoOf(b.converge("", changetest.Site("new")).run())).want(drift.ExitOK)

		if ids := repeated("new"); !slices.Equal(ids, []string{"file:" + changetest.AppConfig}) {
			b.t.Errorf("the same change repeats %q", ids)
		}
		if ids := repeated("other"); ids != nil {
			b.t.Errorf("another change repeats %q", ids)
		}
	})
}

func TestADeletedLineGoesWithItsKeptEdit(t *testing.T) {
	const file = "/srv/allowed"
	allow := func(address string) string {
		return "- {type: line, path: " + file + ", key: office, line: 'allow " + address + ";', match: '^allow'}\n"
	}
	for _, settings := range []string{prunes, ""} {
		onServer(t, annsRule, func(b *bench) {
			other := "- {type: line, path: " + file + ", key: rest, line: 'deny all;'}\n"
			b.FS.AddFile(file, "deny all;\n", 0o644)
			b.converge(settings, other, allow("192.0.2.1"))
			b.FS.AddFile(file, "deny all;\nallow 192.0.2.2;\n", 0o644)
			b.converge(settings, other, allow("192.0.2.2"))

			b.converge(settings, other)
			if settings == "" {
				b.do(confirmed(change.Cleanup)).want(drift.ExitOK, "line:"+file+"#office")
				return
			}
			b.wantContent(file, "deny all;\n")

			appendTo(b.Machine, file, "allow 192.0.2.2;\n")
			b.converge(settings, other)
			b.wantContent(file, "deny all;\nallow 192.0.2.2;\n")
		})
	}
}
