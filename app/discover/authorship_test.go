package discover

import (
	"cmp"
	"crypto/md5"
	"errors"
	"fmt"
	"os"
	"testing"
	"time"

	"gyrum.ai/engine/journal"
)

// installations has nginx-common alone, nginx-common with a trigger, a configuration that fails, and its repair.
const installations = `2020-01-01 10:00:00 startup archives unpack
2020-01-01 10:00:00 install nginx-common:all <none> 1
2020-01-01 10:00:01 status unpacked nginx-common:all 1
2020-01-01 10:00:01 startup packages configure
2020-01-01 10:00:01 configure nginx-common:all 1 <none>
2020-01-01 10:00:06 status installed nginx-common:all 1
2020-01-01 10:01:00 startup packages configure
2020-01-01 10:01:00 configure nginx-common:all 1 <none>
2020-01-01 10:01:02 status installed nginx-common:all 1
2020-01-01 10:01:02 trigproc tree:amd64 1 <none>
2020-01-01 10:01:03 status installed tree:amd64 1
2020-01-01 10:02:00 startup packages configure
2020-01-01 10:02:00 configure nginx-common:all 1 <none>
2020-01-01 10:02:00 status half-configured nginx-common:all 1
2020-01-01 10:03:00 startup packages configure
2020-01-01 10:03:00 configure nginx-common:all 1 <none>
2020-01-01 10:03:02 status installed nginx-common:all 1
`

func clockTime(t *testing.T, clock string) time.Time {
	t.Helper()
	at, err := time.ParseInLocation(time.DateTime, "2020-01-01 "+clock, time.Local)
	if err != nil {
		t.Fatal(err)
	}
	return at
}

func TestAFileFromAroundAnInstallationIsNotDropped(t *testing.T) {
	changedWhenWritten(t)
	const scripted, template = "/etc/nginx/made-by-script", "from a template\n"
	action := func(name, target, from, to string) []journal.Record {
		return []journal.Record{
			{Time: clockTime(t, from), Intent: &journal.Intent{}},
			{Time: clockTime(t, to), Effect: &journal.Effect{Phase: "after", Name: name, Target: target}},
		}
	}
	for name, c := range map[string]struct {
		written, content, want string
		journal                []journal.Record
	}{
		"while the script ran":             {written: "10:00:03.5", want: "the package's"},
		"between unpacking and that":       {written: "10:00:01.5", want: "the package's"},
		"in the last second":               {written: "10:00:06.887", want: "doubtful"},
		"in the first second":              {written: "10:00:00.1", want: "doubtful"},
		"in the first second, after dpkg":  {written: "10:00:00.7", want: "the package's"},
		"a copy of a template":             {written: "10:00:06.887", content: template, want: "the package's"},
		"while only another package ran":   {written: "10:01:03.5", want: "taken"},
		"after a configuration has failed": {written: "10:02:30", want: "taken"},
		"before the last write of dpkg":    {written: "10:03:02.2", want: "doubtful"},
		"after the last write of dpkg":     {written: "10:03:02.6", want: "taken"},
		"by an apply":                      {written: "10:00:06.887", want: "taken", journal: action("file_write", scripted, "10:00:06.8", "10:00:06.9")},
		"by a parallel role":               {written: "10:00:03.5", want: "taken", journal: action("file_write", scripted, "10:00:03.4", "10:00:03.6")},
		"by a command of an apply":         {written: "10:00:06.887", want: "taken", journal: action("command_run", "command:c", "10:00:06.8", "10:00:07")},
		"by the script after an apply":     {written: "10:00:03.5", want: "the package's", journal: action("file_write", scripted, "09:00:00", "09:00:01")},
	} {
		h := machine(t, map[string]string{"/var/log/dpkg.log": installations, scripted: cmp.Or(c.content, "x\n"),
			"/etc/nginx/nginx.conf":                   "include " + scripted + ";\n",
			"/var/lib/dpkg/info/nginx-common.md5sums": fmt.Sprintf("%x  usr/share/nginx/template\n", md5.Sum([]byte(template)))})
		setTime := func(path, clock string) error {
			return os.Chtimes(h.path(path), clockTime(t, clock), clockTime(t, clock))
		}
		err := errors.Join(setTime(scripted, c.written), setTime("/var/lib/dpkg/status", "10:03:02.4"), setTime("/var/lib/dpkg/info/nginx-common.list", "10:00:00.5"))
		if err != nil {
			t.Fatal(err)
		}
		m, err := Read(t.Context(), h)
		if err != nil {
			t.Fatal(err)
		}
		m.own.add(c.journal)
		got := fate(adoptAll(t, m, Declared{}), scripted)
		if got != c.want {
			t.Errorf("%s: the file is %s, want %s", name, got, c.want)
		}
	}
}

func TestAFailedServiceIsListedAndKeepsItsInputs(t *testing.T) {
	h := machine(t, nil)
	h.Run = replacing(h.Run, "ActiveState=active", "ActiveState=failed")
	m, got := accounted(t, h)
	mustHave(t, got, "omitted: the state of nginx.service", "omitted: the state of app.service", "file:/etc/nginx/**")
	roles, err := adoptSome(t, m, []string{"systemd_unit:nginx"}, "", Declared{})
	if err != nil || len(roles[0].Omitted) != 1 {
		t.Errorf("for the unit alone: %v, %+v", err, roles)
	}
}

func TestAFileFromDuringAnInstallationIsNoPackagesByItsTimeAlone(t *testing.T) {
	changedWhenWritten(t)
	fates := map[string]string{
		"/usr/local/bin/backup": "taken", "/var/spool/cron/crontabs/root": "taken",
		"/usr/bin/mine": "listed", "/var/lib/shop/orders": "listed",
		"/usr/bin/made": "the package's", "/var/lib/nginx/made": "the package's", "/usr/share/nginx/index": "the package's",
	}
	files := map[string]string{
		"/var/log/dpkg.log":                 installations,
		"/var/lib/dpkg/info/nginx.postinst": "touch /usr/bin/made /var/lib/nginx/$f\n",
		"/var/lib/dpkg/info/nginx.list":     "/var/spool/cron\n/var/spool/cron/crontabs\n",
	}
	for path := range fates {
		files[path] = "# text\n"
	}
	h := machine(t, files)
	for path := range fates {
		if err := os.Chtimes(h.path(path), time.Time{}, clockTime(t, "10:00:03.5")); err != nil {
			t.Fatal(err)
		}
	}

	s := adoptAll(t, readMachine(t, h), Declared{})
	for path, want := range fates {
		got := "listed"
		if s.Provides(path) {
			got = "taken"
		} else if s.Covers(path) {
			got = "the package's"
		}
		if got != want {
			t.Errorf("%s is %s, want %s", path, got, want)
		}
	}
}
