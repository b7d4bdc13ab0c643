package change_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/app/change"
	"gyrum.ai/app/change/changetest"
	"gyrum.ai/app/change/local"
	"gyrum.ai/engine/status"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/certfile/certtest"
)

func keepingEdits() change.Request {
	q := apply()
	q.Selection.KeepEdits = true
	return q
}

func (b *bench) overwrite(file, content string) { b.FS.AddFile(file, content, 0o644) }

// warnings returns the codes of the warnings in the plan of the catalog.
func (b *bench) warnings(q change.Request) (codes []string) {
	q.AutoConfirm = false
	q.ConfirmPlan = "another plan"
	for _, it := range b.do(q).want(drift.ExitRefused).Plan.Items {
		if it.Severity == drift.SeverityWarn {
			codes = append(codes, it.Reason.Code)
		}
		for _, warning := range it.Warnings {
			codes = append(codes, warning.Code)
		}
	}
	return codes
}

func (b *bench) wantWarnings(q change.Request, want ...string) {
	b.t.Helper()
	got := b.warnings(q)
	if !slices.Equal(got, want) {
		b.t.Errorf("the plan has the warnings %q, want %q", got, want)
	}
}

func TestKeepEditsAppliesOnlyTheCatalogsChange(t *testing.T) {
	onMachine(t, func(b *bench) {
		const banned = "- {type: file, path: /etc/banned, state: absent}\n"
		b.declare(changetest.File(motd, "one"), changetest.Site("declared"), banned)
		b.do(apply()).want(drift.ExitOK)
		b.overwrite(changetest.AppConfig, "edited")
		b.overwrite("/etc/banned", "back")

		b.declare(changetest.File(motd, "two"), changetest.Site("declared"), banned)
		b.wantWarnings(keepingEdits(), "loads-skipped")
		kept := b.do(keepingEdits()).want(drift.ExitOK).Kept
		b.wantContent(motd, "two")
		b.wantContent(changetest.AppConfig, "edited")
		b.wantContent("/etc/banned", "")
		if fmt.Sprint(kept.IDs, kept.Revoked) != "[file:/etc/app/app.conf] [file:/etc/banned]" {
			b.t.Errorf("the result says: %s", kept)
		}
		known, err := status.Read(local.FS(), b.StateDir)
		if err != nil || len(known.Differences) != 1 {
			b.t.Errorf("the status lacks the edit: %+v, %v", known, err)
		}

		b.declare(changetest.File(motd, "three"), changetest.Site("changed too"), banned)
		b.do(keepingEdits()).want(drift.ExitRefused, "add --skip file:/etc/app/app.conf")
		b.wantContent(motd, "two")

		b.do(apply()).want(drift.ExitOK)
		b.wantContent(changetest.AppConfig, "changed too")
	})
}

func TestKeepEditsSortsItems(t *testing.T) {
	for name, c := range map[string]struct {
		from               string
		verb               drift.Verb
		reason             string
		declared, observed string
		want               string
	}{
		"deleted account":        {drift.OriginHost, drift.Write, "missing", `{"locked":true}`, "null", "kept"},
		"password":               {drift.OriginHost, drift.Write, "", `{"locked":true}`, `{"locked":true}`, "kept"},
		"unlocked":               {drift.OriginHost, drift.Write, "", `{"locked":true}`, `{"locked":false}`, "not kept"},
		"unlocked without sudo":  {drift.OriginHost, drift.Write, "", `{"groups":["sudo"],"locked":true}`, "{}", "nothing"},
		"expiry lifted":          {drift.OriginHost, drift.Write, "", `{"expires":"2020-01-01"}`, "{}", "not kept"},
		"expiry set":             {drift.OriginHost, drift.Write, "", `{"expires":"never"}`, "{}", "kept"},
		"granted again":          {drift.OriginHost, drift.Write, "", `{"privileges":[]}`, "{}", "not kept"},
		"edited and removed":     {drift.OriginBoth, drift.Remove, "", `{"state":"absent"}`, "{}", "not kept"},
		"unknown, overwrites":    {drift.OriginUnknown, drift.Write, "", "{}", "{}", "nothing was changed"},
		"unknown, creates":       {drift.OriginUnknown, drift.Write, "missing", "{}", "null", ""},
		"no records, overwrites": {"", drift.Chmod, "", "{}", "{}", "nothing was changed"},
		"crash":                  {"", drift.Start, "", "{}", "{}", ""},
		"new":                    {drift.OriginNew, drift.Write, "", "{}", "{}", ""},
	} {
		item := drift.Item{Resource: drift.ResourceRef{ID: "user:a"}, Origin: c.from,
			Action: drift.Action{Verb: c.verb}, Severity: drift.SeverityDrift, Reason: drift.Reason{Code: c.reason},
			Declared: []byte(c.declared), Observed: []byte(c.observed), Changes: []drift.Change{{What: "groups"}}}
		var kept change.KeptEdits
		var selection change.Selection
		err := kept.Find(&selection, func() (*drift.Report, error) {
			if len(selection.Skip) > 0 {
				return &drift.Report{}, nil
			}
			return &drift.Report{Items: []drift.Item{item}}, nil
		})

		got := kept.String()
		if err != nil {
			got = err.Error()
		}
		if !strings.HasPrefix(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestTheHostMayRewriteAFileWithOnce(t *testing.T) {
	onMachine(t, func(b *bench) {
		site := func(config string) string {
			return strings.Replace(changetest.Site(config), "{type: file,", "{type: file, once: true,", 1)
		}
		b.declare(site("first"))
		b.do(apply()).want(drift.ExitOK)

		b.overwrite(changetest.AppConfig, "rewritten")
		items := b.do(apply()).want(drift.ExitOK).Result.Executed.Items
		for _, it := range items {
			if it.Severity != drift.SeverityWarn {
				b.t.Errorf("the apply has an action: %+v", it)
			}
		}
		b.wantWarnings(apply(), "freshness-unknown")

		restart := apply()
		restart.Selection.Rerun = []string{"systemd_unit:" + changetest.App}
		b.do(restart).want(drift.ExitOK)

		b.declare(site("rewritten"))
		b.wantWarnings(apply())
		b.declare(site("second"))
		b.wantWarnings(apply(), "once-changed")
		b.do(apply()).want(drift.ExitOK)
		b.wantWarnings(apply())
		b.wantContent(changetest.AppConfig, "rewritten")
	})
}

func TestAnExpiredCertificateReplacesNoValidOne(t *testing.T) {
	onMachine(t, func(b *bench) {
		const path = "/etc/app/app.crt"
		old := certtest.NewKey(b.t)
		expired := old.Certificate("a.example", -1)
		b.declare(changetest.File("/etc/app/a.key", "no key"), changetest.File(path, expired))
		b.wantWarnings(apply(), "certificate-expired")
		b.do(apply()).want(drift.ExitOK)

		key := certtest.NewKey(b.t)
		valid := key.Certificate("a.example", 90)
		b.overwrite("/etc/app/a.key", key.PEM)
		b.overwrite(path, valid)
		b.do(apply()).want(drift.ExitError)
		skipping := apply()
		skipping.Selection.Skip = []string{"file:" + path}
		b.do(skipping).want(drift.ExitError)
		b.wantContent(path, valid)
		b.wantContent("/etc/app/a.key", key.PEM)
		b.do(keepingEdits()).want(drift.ExitOK)

		b.declare(changetest.File(path, expired+valid)) // a bundle of authorities
		b.do(apply()).want(drift.ExitOK)

		b.declare(strings.Replace(changetest.File(path, expired+valid), "{type: file,", "{type: file, once: true,", 1))
		b.overwrite(path, "")
		b.wantWarnings(apply(), "certificate-lost")
	})
}
