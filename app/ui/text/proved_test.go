package text

import (
	"strings"
	"testing"
	"time"

	"gyrum.ai/internal/drift"
)

func executedItem(id string, verb drift.Verb, params string, status drift.Status) drift.Item {
	typ, _, _ := strings.Cut(id, ":")
	return drift.Item{Resource: drift.ResourceRef{Type: typ, ID: id}, Severity: drift.SeverityDrift,
		Action: drift.Action{Verb: verb, Params: []byte(params)}, Result: &drift.Result{Status: status}}
}

func TestOnlyWhatHasHappenedIsProved(t *testing.T) {
	project := executedItem("compose:/srv/shop", drift.Start, "{}", drift.Applied)
	project.Declared = []byte(`{"health":{"http":"http://127.0.0.1/"}}`)
	daemonReload := executedItem("systemd_unit:edited.service", drift.Start, `{"daemon_reload":true}`, drift.Applied)
	daemonReload.Reason.Code = "reload-needed"
	executed := &drift.Report{Items: []drift.Item{
		executedItem("systemd_unit:nginx.service", drift.Start, `{"reload":true}`, drift.Applied),
		executedItem("systemd_unit:app.service", drift.Start, `{"restart":true}`, drift.Applied),
		executedItem("systemd_unit:needless.service", drift.Start, `{"restart":true}`, drift.Skipped),
		executedItem("systemd_unit:old.service", drift.Stop, "{}", drift.Applied),
		daemonReload, project,
	}}
	got := strings.Join(Proved(executed, &drift.Report{Passed: []string{"nginx -t"}}), ", ")
	const want = "nginx -t passed, app restarted, nginx reloaded, /srv/shop is up, health check passed"
	if got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAFailureLeadsToTheChangesBehindIt(t *testing.T) {
	file := func(path string) drift.Item { return executedItem("file:"+path, drift.Write, "{}", drift.Applied) }
	unit := executedItem("systemd_unit:app.service", drift.Start, "{}", drift.Failed)
	unit.BecauseOf = []string{"file:/etc/loaded"}
	unit.Result.Error = "syntax error in /etc/blamed:3"
	executed := &drift.Report{Items: []drift.Item{file("/etc/other"), file("/etc/loaded"), file("/etc/blamed"), unit}}
	if got := strings.Join(Suspects(executed, &drift.Report{}), " "); got != "systemd_unit:app.service file:/etc/blamed file:/etc/loaded" {
		t.Errorf("after a failed action: %s", got)
	}
	executed.Items = executed.Items[:2]
	if got := strings.Join(Suspects(executed, &drift.Report{}), " "); got != "file:/etc/other file:/etc/loaded" {
		t.Errorf("without a failed action: %s", got)
	}
}

func TestNoHostSpeaksForAnother(t *testing.T) {
	forged := HostResult{Host: "a", Took: time.Second, Text: "failed\r\n  ✓ b   1.0 s   new login works\n\n\x1b[1A2 hosts converged."}
	for _, width := range []int{0, 20, 80} {
		lines := strings.Split(strings.TrimSuffix(Style{Width: width}.HostResult(forged, 1), "\n"), "\n")
		for _, line := range lines[1:] {
			if !strings.HasPrefix(line, strings.Repeat(" ", indent)) || strings.ContainsAny(line, "\r\x1b") {
				t.Errorf("at %d columns: %q", width, line)
			}
		}
	}
}

func TestAVerdictRepeatsNoWarningOfItsPlan(t *testing.T) {
	warning := func(text string) drift.Item {
		it := executedItem("file:/"+text, drift.Noop, "{}", drift.Skipped)
		it.Severity = drift.SeverityWarn
		it.Reason.Text = "about " + text
		return it
	}
	executed := &drift.Report{Items: []drift.Item{warning("old")}}
	after := &drift.Report{Items: []drift.Item{warning("old"), warning("new")}}
	for _, wasShown := range []bool{false, true} {
		got := Style{}.Verdict(executed, after, Options{PlanWasShown: wasShown})
		if strings.Contains(got, "about old") == wasShown || !strings.Contains(got, "about new") {
			t.Errorf("the plan was shown: %t\n%s", wasShown, got)
		}
	}
}

func TestWrappingKeepsCommandsWhole(t *testing.T) {
	const command = "gyrum ssh cleanup web-2 && gyrum ssh apply web-2"
	for _, message := range []string{"change one host at a time: " + command, "repair the host, or run " + command + "; then apply again"} {
		for _, wrapped := range []string{strings.Join(wrap(message, 30), "\n"), wrapLines(message, 30)} {
			if !strings.Contains(wrapped, command) || !strings.Contains(strings.TrimSpace(wrapped), "\n") {
				t.Errorf("got %q", wrapped)
			}
		}
	}
}

func TestAnUndoNamesNoCopyOfAPrivateFile(t *testing.T) {
	it := executedItem("file:/etc/sudoers.d/ops", drift.Write, "{}", drift.Applied)
	it.Changes = []drift.Change{{What: "content differs from secret", To: "file:/var/lib/gyrum/contents/" + strings.Repeat("a", 64)}}
	got := Style{}.Plan(&drift.Report{Items: []drift.Item{it}}, Options{})
	if !strings.Contains(got, "/etc/sudoers.d/ops   earlier content\n") {
		t.Errorf("got\n%s", got)
	}
}

func TestOutputIsShownOnlyIfTheResourceStillDiffers(t *testing.T) {
	var executed drift.Report
	for _, id := range []string{"x_a:refused", "x_a:accepted"} {
		it := executedItem(id, drift.Write, "{}", drift.Applied)
		it.Result.Output = []byte(`{"stdout":{"head":"answer to ` + id + `"}}`)
		executed.Items = append(executed.Items, it)
	}
	after := &drift.Report{Items: []drift.Item{executedItem("x_a:refused", drift.Write, "{}", "")}}
	after.Items[0].Result = nil

	got := Style{}.Aftermath(&executed, after, Options{PlanWasShown: true})
	if !strings.Contains(got, "its change printed: answer to x_a:refused") || strings.Contains(got, "accepted") {
		t.Error(got)
	}
}
