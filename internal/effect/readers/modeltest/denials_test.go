package modeltest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/readers"
)

// These messages are from Debian 12.
const (
	zone   = "/srv/zones/shop.db"
	denial = `AVC apparmor="DENIED" operation="open" profile="named" name="/srv/zones/shop.db" pid=173 ` +
		`comm="isc-net-0000" requested_mask="r" denied_mask="r" fsuid=101 ouid=0`
	objection = "zone shop.test/IN: loading from master file /srv/zones/shop.db failed: permission denied"
)

// confined is a server on which AppArmor confines named. Its journal has only the latest load.
type confined struct {
	*server
	loadedAt         time.Time
	ofKernel, ofUnit string
	forbids          bool
	journalErr       error
}

func newConfined() *confined {
	c := &confined{server: &server{machine: newMachine()}}
	c.write(zone, "zone")
	c.write("/etc/apparmor.d/usr.sbin.named", "profile named /usr/sbin/named {\n  #include <local/usr.sbin.named>\n}\n")
	c.declare("file", zone, "")
	return c
}

func (c *confined) load(ofKernel, ofUnit string) {
	c.loadedAt = time.Now().Add(time.Microsecond) // the journal has no nanoseconds
	c.ofKernel = ofKernel
	c.ofUnit = ofUnit
}

func (c *confined) ConfinedServices() map[string][]string {
	return map[string][]string{"named.service": {"named"}}
}

func (c *confined) Forbids(string, string) bool { return c.forbids }
func (c *confined) Sync(context.Context) error  { return nil }

func (c *confined) Log(_ context.Context, args ...string) (string, error) {
	entry := map[string]string{"__REALTIME_TIMESTAMP": fmt.Sprint(c.loadedAt.UnixMicro())}
	switch {
	case c.loadedAt.IsZero():
		return "", c.journalErr
	case slices.Contains(args, "_TRANSPORT=audit"):
		entry["MESSAGE"] = c.ofKernel
	case slices.Contains(args, "_SYSTEMD_UNIT=named.service"):
		entry["MESSAGE"] = c.ofUnit
		entry["_SYSTEMD_UNIT"] = "named.service"
	}
	line, err := json.Marshal(entry)
	return string(line), err
}

func (c *confined) survey() *readers.Survey {
	return readers.NewSurvey(readers.Config{Host: c, StateDir: stateDir, Journal: c, Confinement: c})
}

// apply records the complaints. Afterwards the kernel answers no query, as in a check.
func (c *confined) apply(t *testing.T) {
	apply := readers.NewApply(c.survey(), c, nil)
	apply.Begin()
	if err := apply.RecordComplaints(t.Context()); err != nil {
		t.Fatal(err)
	}
	c.forbids = false
}

func (c *confined) expectProblems(t *testing.T, when string, want int) []drift.Reason {
	t.Helper()
	got := c.survey().Complaints(t.Context(), c.resources[0], false)
	missesAlerts := func(r drift.Reason) bool { return !drift.IsProblemCode(r.Code) }
	if len(got) != want || slices.ContainsFunc(got, missesAlerts) {
		t.Fatalf("%s: got %+v, want %d problems", when, got, want)
	}
	return got
}

func TestACheckFindsTheDenialOfADeclaredFile(t *testing.T) {
	c := newConfined()
	c.load(denial, objection)
	text := c.expectProblems(t, "after a denial", 1)[0].Text
	if !strings.Contains(text, `'"`+zone+`" r,' to /etc/apparmor.d/local/usr.sbin.named,`) {
		t.Errorf("the advice lacks the rule or its place: %s", text)
	}

	for from, to := range map[string]string{"DENIED": "ALLOWED", `"named"`: `"tcpdump"`, "shop.db": "undeclared.db"} {
		c.load(strings.Replace(denial, from, to, 1), "")
		c.expectProblems(t, "with "+to, 0)
	}

	c.load("", objection)
	c.expectProblems(t, "after an objection that has another cause", 0)
}

func TestADenialLastsUntilALoadWithoutIt(t *testing.T) {
	for name, ofKernel := range map[string]string{"with the kernel's record": denial, "with auditd": ""} {
		t.Run(name, func(t *testing.T) {
			c := newConfined()
			c.forbids = true
			c.load(ofKernel, objection)
			c.apply(t)
			c.expectProblems(t, "after the apply", 1)

			c.loadedAt = time.Time{}
			c.expectProblems(t, "after the journal has lost the load", 1)
			c.write(zone, "edited")
			c.expectProblems(t, "after an edit", 1)
			c.load("", objection)
			c.expectProblems(t, "after a load whose record the kernel has suppressed", 1)
			c.load(denial, "")
			c.expectProblems(t, "after a load without an objection", 1)

			c.load("", "warning: "+zone+":1: no TTL specified")
			c.expectProblems(t, "after a load that has read the file", 0)
		})
	}
}

func TestADenialEndsWithItsService(t *testing.T) {
	c := newConfined()
	c.load(denial, "")
	c.apply(t)
	c.loadedAt = time.Time{}
	c.expectProblems(t, "while the service is wanted", 1)

	c.declare("systemd_unit", "named.service", `"state":"stopped"`)
	c.expectProblems(t, "once it is declared stopped", 0)
}

func TestAJournalThatDoesNotAnswerIsReported(t *testing.T) {
	c := newConfined()
	c.journalErr = errors.New("no answer")
	got := c.survey().Complaints(t.Context(), c.resources[0], false)
	if len(got) != 1 || !strings.Contains(got[0].Text, "cannot tell") {
		t.Errorf("got %+v", got)
	}
}

func TestWhichCommandsLoadAProfile(t *testing.T) {
	const profile = "/etc/apparmor.d/app"
	for script, want := range map[string]int{
		"apparmor_parser -r " + profile:                 0,
		"/sbin/apparmor_parser -W --replace " + profile: 0,
		"apparmor_parser -Tr " + profile:                0,
		"apparmor_parser " + profile + " -r -W":         0,
		"aa-enforce " + profile:                         0,
		"systemctl reload apparmor":                     0,
		"apparmor_parser --preprocess " + profile:       1,
		"apparmor_parser -Q " + profile + "; rm -r /a":  1,
	} {
		s := &server{machine: newMachine(), running: []string{"apparmor.service"}}
		s.write("/sbin/apparmor_parser", "")
		s.write(profile, "old")
		s.declare("file", profile, "")
		s.declare("command", "load", fmt.Sprintf(`"run":%q,"run_on":["file:%s"]`, script, profile))
		s.change(t)
		s.expectWarnings(t, script, false, want)
	}
}
