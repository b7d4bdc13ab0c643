package fresh

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gyrum.ai/engine/drift"
)

// jobsIn returns a system with the account app. Files in a bin directory are executable.
func jobsIn(t testing.TB, files map[string]string) jobs {
	t.Helper()
	root := t.TempDir()
	for name, text := range files {
		mode := os.FileMode(0o644)
		if strings.Contains(name, "/bin/") {
			mode = 0o755
		}
		if err := errors.Join(os.MkdirAll(filepath.Dir(root+name), 0o755), os.WriteFile(root+name, []byte(text), mode)); err != nil {
			t.Fatal(err)
		}
	}
	return jobs{root, func(argv ...string) string { return map[string]string{"app": "app:x:1"}[argv[len(argv)-1]] }}
}

func execLine(property, command string) string {
	return fmt.Sprintf("%s={ path=%s ; argv[]=%s ; ignore_errors=no ; pid=0 }\n", property, strings.Fields(command)[0], command)
}

func TestWhatAServiceLacks(t *testing.T) {
	j := jobsIn(t, map[string]string{"/usr/bin/sh": "", "/usr/bin/env": "", "/opt/plain": "", "/opt/bin/good": "#!/usr/bin/sh -e\n",
		"/opt/bin/direct": "#!/usr/bin/python3\n", "/opt/bin/env": "#!/usr/bin/env python3\n"})
	start := func(command string) string { return execLine("ExecStart", command) }
	for properties, want := range map[string]string{
		start("/opt/bin/good /new/output") + "User=app\nGroup=1234\nWorkingDirectory=!/gone\nEnvironmentFiles=/gone (ignore_errors=yes)": "",
		start("sh -c /gone"):                              "",
		start("/usr/bin/sh ${DIR}/a"):                     "",
		start("/gone"):                                    "/gone does not exist",
		start("gone"):                                     "the program gone does not exist",
		start("sh /opt/gone.sh now"):                      "/opt/gone.sh does not exist",
		start("/opt/plain"):                               "/opt/plain is not executable",
		start("/opt/bin/direct"):                          "/opt/bin/direct needs /usr/bin/python3, which does not exist",
		start("/opt/bin/env"):                             "/opt/bin/env needs python3, which is not installed",
		start("/opt/bin/good") + start("/gone"):           "/gone does not exist",
		"User=ann":                                        "the user ann does not exist",
		"User=ann\nDynamicUser=yes":                       "",
		"WorkingDirectory=/gone":                          "/gone does not exist",
		"WorkingDirectory=/var/lib/a\nStateDirectory=a":   "",
		"EnvironmentFiles=/gone (ignore_errors=no)":       "/gone does not exist",
		start("/gone") + "RootDirectory=/jail":            "",
		strings.Replace(start("/gone"), "=no", "=yes", 1): "",
		execLine("ExecStartPre", "/opt/bin/good /opt/venv") + start("/opt/venv/a"):  "",
		execLine("ExecStartPre", "/opt/bin/good /opt/other") + start("/opt/venv/a"): "/opt/venv/a does not exist",
	} {
		if got := j.serviceLacks(properties); got != want {
			t.Errorf("%s: got %q, want %q", properties, got, want)
		}
	}
}

func TestCronJobsThatWouldNotRun(t *testing.T) {
	for _, c := range []struct{ cron, table, want string }{
		{"active", "MAILTO=\n# 1 * * * * ann /gone\n@daily app /usr/bin/job /new\n5 3 * * *\tapp test -x /gone && /gone\n", ""},
		{"inactive", "@daily app /usr/bin/job\n", "cron is not running; declare the package cron"},
		{"inactive", "# disabled\n", ""},
		{"active", "5 3 * * * ann /usr/bin/job\n", "the user ann does not exist"},
		{"active", "@daily app true\n*/5 * * * * app /gone --now\n", "/gone does not exist"},
	} {
		j := jobsIn(t, map[string]string{"/usr/bin/job": "", "/etc/cron.d/a": c.table})
		got := ""
		for _, f := range j.brokenCronJobs(parseUnits("Id=cron.service\nActiveState="+c.cron), []drift.Resource{{ID: "cron_job:a"}, {ID: "cron_job:absent"}}) {
			got += strings.TrimPrefix(f.Text, "/etc/cron.d/a would not run: ")
		}
		if got != c.want {
			t.Errorf("%q: got %q, want %q", c.table, got, c.want)
		}
	}
}

func TestACustomServiceMustStayUp(t *testing.T) {
	every := func(period int) func(int) string {
		return func(s int) string { return fmt.Sprintf("SubState=running InvocationID=%d NRestarts=%[1]d", s/period) }
	}
	always := func(properties string) func(int) string { return func(int) string { return properties } }
	for _, c := range []struct {
		name            string
		at              func(second int) string
		seconds, failed int
	}{
		{"stable", every(1000), 10, 0},
		{"exits every 4 s", every(4), 30, 1},
		{"exits every 9 s", every(9), 30, 1},
		{"exits once", func(s int) string { return every(3)(min(s, 3)) }, 13, 0},
		{"waits long for its restart", always("SubState=auto-restart Result=exit-code"), 30, 1},
		{"starts again", always("ActiveState=activating SubState=start-pre NRestarts=2"), 30, 1},
		{"repeats a finished job", always("SubState=auto-restart Result=success"), 0, 0},
		{"started by a timer", func(s int) string { return fmt.Sprint("SubState=running NRestarts=0 InvocationID=", s) }, 30, 0},
		{"packaged", always("SubState=running FragmentPath=/lib/systemd/system/a.service"), 0, 0},
	} {
		second := 0
		found, err := watchServices(func() (map[string]unit, error) {
			return parseUnits("Id=a.service\nFragmentPath=/etc/systemd/system/a.service\n" + strings.ReplaceAll(c.at(second), " ", "\n")), nil
		}, func(d time.Duration) { second += int(d.Seconds()) })
		if err != nil || second != c.seconds || len(found) != c.failed {
			t.Errorf("%s: after %d s: %v, %v", c.name, second, found, err)
		}
	}
}

func FuzzJobs(f *testing.F) {
	f.Add(execLine("ExecStart", "/usr/bin/job a") + "User=app\n@daily app /usr/bin/job\n")
	j := jobsIn(f, map[string]string{"/usr/bin/job": "", "/etc/cron.d/a": ""})
	f.Fuzz(func(t *testing.T, text string) {
		if err := os.WriteFile(j.root+"/etc/cron.d/a", []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		j.serviceLacks(text)
		if found := j.brokenCronJobs(parseUnits("Id=cron.service\nActiveState=active"), []drift.Resource{{ID: "cron_job:a"}}); len(found) > 1 {
			t.Errorf("one file has the findings %v", found)
		}
	})
}
