package rebuild

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/verdict"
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
	return jobs{root: root, ask: func(argv ...string) string { return map[string]string{"app": "app:x:1"}[argv[len(argv)-1]] }}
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
		for _, f := range j.brokenCronJobs(cronIn(c.cron), []drift.Resource{{ID: "cron_job:a"}, {ID: "cron_job:absent"}}) {
			got += strings.TrimPrefix(f.Text, "/etc/cron.d/a would not run: ")
		}
		if got != c.want {
			t.Errorf("%q: got %q, want %q", c.table, got, c.want)
		}
	}
}

// cronIn returns the units of a system whose cron has a state.
func cronIn(state string) map[string]verdict.UnitStatus {
	return map[string]verdict.UnitStatus{"cron.service": {Name: "cron.service", ActiveState: state}}
}

func FuzzJobs(f *testing.F) {
	f.Add(execLine("ExecStart", "/usr/bin/job a") + "User=app\n@daily app /usr/bin/job\n")
	j := jobsIn(f, map[string]string{"/usr/bin/job": "", "/etc/cron.d/a": ""})
	f.Fuzz(func(t *testing.T, text string) {
		if err := os.WriteFile(j.root+"/etc/cron.d/a", []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		j.serviceLacks(text)
		if found := j.brokenCronJobs(cronIn("active"), []drift.Resource{{ID: "cron_job:a"}}); len(found) > 1 {
			t.Errorf("one file has the findings %v", found)
		}
	})
}
