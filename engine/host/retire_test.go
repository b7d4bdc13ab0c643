package host_test

import (
	"strings"
	"testing"

	"gyrum.ai/internal/drift"
)

const absentBob = `{"type":"user","id":"user:bob","name":"bob","state":"absent"}`

func declareAll(texts []string) (resources []drift.Resource) {
	for _, text := range texts {
		resources = append(resources, declare(text))
	}
	return resources
}

func TestProcessesThatEndDoNotKeepTheirUser(t *testing.T) {
	unit := func(name, state string) string {
		return `{"type":"systemd_unit","id":"systemd_unit:` + name + `","name":"` + name + `","state":"` + state + `"}`
	}
	const removal = `{"type":"package","id":"package:app","name":"app","state":"absent"}`
	for name, c := range map[string]struct {
		declared  []string
		inSession bool
		busy      bool
	}{
		"its unit stops":            {declared: []string{absentBob, unit("app.service", "stopped")}},
		"it is part of such a unit": {declared: []string{unit("all.service", "stopped"), absentBob}},
		"its package goes earlier":  {declared: []string{removal, absentBob}},
		"its package goes later":    {declared: []string{absentBob, removal}, busy: true},
		"its unit runs on":          {declared: []string{unit("app.service", "started"), absentBob}, busy: true},
		"another unit stops":        {declared: []string{unit("other.service", "stopped"), absentBob}, busy: true},
		"it is logged in too":       {declared: []string{unit("app.service", "stopped"), absentBob}, inSession: true, busy: true},
	} {
		m := newModel(t, declareAll(c.declared)...)
		m.Accounts.Running[1000] = true
		m.FS.AddFile("/usr/lib/systemd/system/app.service", "[Unit]\nPartOf=all.service\n", 0o644)
		m.FS.AddFile("/var/lib/dpkg/info/app.list", "/lib/systemd/system/app.service\n", 0o644)
		m.FS.AddFile("/proc/7/status", "Uid:\t1000\t1000\t1000\t1000\n", 0o444)
		m.FS.AddFile("/proc/7/cgroup", "0::/system.slice/app.service\n", 0o444)
		if c.inSession {
			m.FS.AddFile("/proc/8/status", "Uid:\t1000\t1000\t1000\t1000\n", 0o444)
			m.FS.AddFile("/proc/8/cgroup", "0::/user.slice/user-1000.slice/session-1.scope\n", 0o444)
		}
		got := said(m.r.Ask(t.Context(), "user_entry", []byte(`{"name":"bob","processes":true}`)))
		if strings.Contains(got, `"busy":true`) != c.busy {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func TestTheRemovalOfAnAccountNamesItsJobs(t *testing.T) {
	const cron, logrotate = "/etc/cron.d/jobs", "/etc/logrotate.d/app"
	const job = "* * * * * root true\n@daily bob true\n"
	for _, c := range []struct {
		file, text string
		also       []string
		named      bool
	}{
		{file: cron, text: job, named: true},
		{file: "/etc/crontab", text: job, named: true},
		{file: cron + ".dpkg-old", text: job},
		{file: cron, text: "# @daily bob true\n@daily root mail bob\n"},
		{file: cron, text: job, also: []string{`{"type":"file","id":"file:/etc/cron.d/jobs","path":"/etc/cron.d/jobs","state":"absent"}`}},
		{file: logrotate, text: "/var/log/a {\n\tsu bob adm\n}\n", named: true},
		{file: logrotate, text: "/var/log/a {\n\tcreate 0640 root bob\n}\n", named: true},
		{file: logrotate, text: "/var/log/a {\n\tcreate 0640 root bob\n}\n", also: []string{`{"type":"group","id":"group:bob","name":"bob"}`}},
		{file: logrotate, text: "/var/log/bob {\n\tpostrotate\n\t\tsu bob -c true\n\tendscript\n}\n"},
		{file: logrotate + ".disabled", text: "su bob bob\n"},
	} {
		resources := declareAll(append([]string{absentBob}, c.also...))
		m := newModel(t, resources...)
		m.FS.AddFile(c.file, c.text, 0o644)
		doubts := m.r.Doubts()(&resources[0], drift.Remove)
		if named := len(doubts) == 1 && strings.Contains(doubts[0].Text, c.file); named != c.named {
			t.Errorf("%s with %q and %s: %v", c.file, c.text, c.also, doubts)
		}
	}
}
