package hosts

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// TestCronRunsDeclaredJobs asks Debian's cron what it makes of the files, and then undoes and cleans up jobs.
func TestCronRunsDeclaredJobs(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := bootInstalled(t, "cron")
	job := func(name, schedule, command string) string {
		return fmt.Sprintf("- {type: cron_job, name: %s, schedule: %q, user: worker, command: %q}\n", name, schedule, command)
	}
	const text = `100% \% \\ \\% \n a=b # "é"`
	const user = "- {type: user, name: worker, home: /srv/out}\n- {type: directory, path: /srv/out, owner: worker}\n"
	longest := fmt.Sprintf("%-990s>longest", "echo ran")
	jobs := user + job("Text_1-a", "@reboot", `printf '%s|%s\n' "$(id -un)" '`+text+`' >text`) + job("longest", "@reboot", longest) +
		job("minutely", "*/1 0-23 1-15,16-31 JAN-dec Sun-sat", "echo ran >minutely") +
		"- {type: user, name: late, system: true}\n- {type: directory, path: /srv/late, owner: late}\n" +
		"- type: cron_job\n  name: late\n  user: late\n  search_path: /usr/local/bin:/usr/bin\n  schedule: \"* *\\t* * *\"\n  command: >\n    local-echo ran\n    >/srv/late/out\n"
	m.Shell("ln -s /bin/echo /usr/local/bin/local-echo")

	m.resources(job("early", "@daily", "true"))
	if o := m.apply(); !strings.Contains(o.find("cron_job:early").Blocked, "the user worker does not exist") {
		t.Errorf("a job without its user: %s", o)
	}
	m.resources(user + job("with.dot", "@reboot", "true"))
	if r := m.Run(command("apply", "--auto-confirm")...); r.Code != 1 || !strings.Contains(r.String(), "cron ignores") {
		t.Errorf("a name with a dot: %s", r)
	}

	m.resources(jobs)
	m.converge()
	m.Shell("ln /etc/cron.d/longest /etc/longest.bak") // cron ignores a file with several links
	m.converge()
	m.Write("/etc/cron.d/with.dot", "@reboot worker touch ignored\n")
	m.Write("/etc/cron.d/too-long", fmt.Sprintf("@reboot worker %-991s>ignored\n", "echo"))
	// cron starts while a user is missing. Two more changes of accounts leave only the journal to show that.
	m.repairs(`systemctl stop cron; uid=$(id -u late); userdel late; rm -f /run/crond.reboot /srv/late/out; since=$(date +@%s.%6N); systemctl start cron
		until journalctl -q --since $since | grep -q 'late) ERROR'; do sleep 0.1; done
		useradd -r -u $uid -d /nonexistent late; useradd other; useradd another`)
	m.tolerates("useradd third; useradd fourth")
	m.await("cd /srv/out; test -s text -a -s longest -a -s minutely && grep -x ran ../late/out")
	if got, want := strings.TrimSpace(m.Shell("cd /srv/out; cat text; ls")), "worker|"+text+"\nlongest\nminutely\ntext"; got != want {
		t.Errorf("the jobs left\n%s\nwant\n%s", got, want)
	}

	m.Shell("systemctl stop cron")
	if o := m.check(); o.code != 2 || !strings.Contains(o.find("cron_job:late").Reason.Text, "cron is not running") {
		t.Errorf("without cron: %s", o)
	}
	m.Shell("systemctl start cron")
	m.repairs("usermod -g other late")
	for _, expiry := range []string{"-E 1", "-d 0", "-d 1 -M 30"} {
		// cron and su share the account stack of PAM.
		m.Shell("chage -E -1 -d -1 -M -1 worker; su worker -c true; chage " + expiry + " worker; if su worker -c true </dev/null; then exit 1; fi")
		if o := m.check(); o.code != 1 || !strings.Contains(o.find("cron_job:minutely").Reason.Text, "has expired") {
			t.Errorf("after chage %s: %s", expiry, o)
		}
	}
	m.Shell("chage -E 1 -d -1 -M -1 worker")
	m.resources(strings.NewReplacer("home: /srv/out", "home: /srv/out, expires: never", "/usr/local/bin:", "").Replace(jobs))
	m.applyOnePass()
	if o := m.check(); !strings.Contains(o.find("cron_job:late").Reason.Text, "write /usr/local/bin/local-echo") {
		t.Errorf("a program outside the PATH: %s", o)
	}

	const files = "cd /etc/cron.d; grep -r . | sort"
	run := func(args ...string) {
		t.Helper()
		if r := m.Run(command(args[0], append(args[1:], "--auto-confirm")...)...); r.Code != 0 {
			t.Fatalf("%s: %s", args[0], r)
		}
	}
	before := m.Shell(files)
	m.resources(user + job("minutely", "@hourly", "true") + job("new", "@daily", "true") + "- {type: cron_job, name: longest, state: absent}\n")
	m.converge()
	m.Shell("cd /etc/cron.d; test -e new -a ! -e longest && grep -q @hourly minutely")
	run("undo", "last")
	if after := m.Shell(files); after != before {
		t.Errorf("after the undo:\n%s\nwant\n%s", after, before)
	}

	m.resources(user + job("kept", "@daily", "true") + job("edited", "@daily", "true"))
	m.converge()
	m.Shell("echo '# mine' >>/etc/cron.d/edited")
	m.resources(user + job("kept", "@daily", "true"))
	run("cleanup")
	if got := strings.Join(strings.Fields(m.Shell("ls -I e2scrub_all /etc/cron.d")), " "); got != "edited kept too-long with.dot" {
		t.Errorf("the cleanup left %s", got)
	}
}
