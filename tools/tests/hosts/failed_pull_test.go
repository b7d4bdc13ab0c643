package hosts

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// pullUnit matches the resources with which the example lets a host pull its catalog.
var pullUnit = regexp.MustCompile(
	`(?s)  - type: file\n    path: /etc/systemd/system/follow-catalog.service\n.*`)

// TestStatusShowsAFailedPull breaks and repairs the pull of docs/fleet-with-git.md.
func TestStatusShowsAFailedPull(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	role, err := os.ReadFile(filepath.Join(repository(), "examples/pull/host.yaml"))
	if err != nil {
		t.Fatal(err)
	}

	recipe := realhost.WithArchive()
	recipe.Installed = []string{"git"}
	m := bareWith(t, &recipe, ownCache(t),
		realhost.Bind{Outside: filepath.Join(repository(), "packaging"), Inside: "/p"})
	pull := pullUnit.FindString(string(role))
	m.put("host-roles/t.yaml", "role: t\nversion: 1\nresources:\n"+pull+`
  - {type: systemd_unit, name: watch.timer, state: started}
  - {type: systemd_unit, name: retired.timer, state: stopped}
`)
	for _, name := range []string{"watch", "retired", "undeclared"} {
		m.unit(name+".timer", "[Timer]\nOnCalendar=yearly\n")
		m.unit(name+".service", "[Service]\nType=oneshot\nExecStart=/bin/false\n")
	}
	m.unit("watch.service", "[Service]\nType=oneshot\nExecStart=/usr/bin/gyrum status\n")
	m.Shell(`ln -sf /opt/gyrum/gyrum /usr/bin/gyrum; echo GYRUM_CATALOG=/etc/gyrum/catalog >/etc/default/gyrum
		git config --global user.name t; git config --global user.email t@example.org
		cp -r /c /srv/origin; cd /srv/origin; git init -q -b main; git add .; git commit -q -m first
		git clone -q /srv/origin /etc/gyrum/catalog; gyrum apply --auto-confirm
		systemctl start follow-catalog.service undeclared.timer
		systemctl start retired.service undeclared.service || true`)
	m.exits(0, m.Try("gyrum status"), "is in sync")

	const failed = "follow-catalog.service has failed (exit-code)"
	showsFailure := func() {
		t.Helper()
		m.exits(1, m.Try("gyrum status"), "has no drift, but has 1 problem", failed,
			"journalctl -u follow-catalog.service")
	}
	m.Shell("mv /srv/origin /srv/away; systemctl start follow-catalog.service || true")
	m.prints("systemctl show -P ActiveState follow-catalog.service", "failed")
	showsFailure()
	m.mentionsAll(m.Try("gyrum doctor").Stdout, failed)
	m.exits(1, m.Try("gyrum status -o json"), `"failed_jobs":[{"kind":"failed-unit","subject":"follow-catalog.service"`)
	m.exits(0, m.Try("gyrum status --metrics"), "gyrum_failed_jobs 1")
	m.exits(1, m.Try("runuser -u nobody gyrum status"), "only root")

	m.Write("/etc/gyrum/hooks.d/keep", "#!/bin/sh\ncat >/run/got\n")
	m.mentionsAll(m.Shell("chmod +x /etc/gyrum/hooks.d/keep; /p/report; cat /run/got"), failed)

	m.Write("/etc/gyrum/catalog/catalog.yaml", "fail_on_problems: false\n")
	m.exits(0, m.Try("gyrum status"), failed)
	m.Shell("rm /etc/gyrum/catalog/catalog.yaml")

	// Neither a check nor an apply counts the failure, and they do not end it.
	m.Shell("gyrum check --save; rm /etc/systemd/system/follow-catalog.timer; gyrum apply --auto-confirm")
	showsFailure()

	// Only the journal remembers the failure now, as after a reboot.
	m.Shell("systemctl reset-failed")
	showsFailure()

	m.exits(1, m.Try("systemctl start watch.service"))
	m.Shell(`mv /srv/away /srv/origin; cd /srv/origin
		echo '  - {type: file, path: /etc/motd, content: pulled}' >>host-roles/t.yaml; git commit -q -a -m second
		systemctl start follow-catalog.service`)
	m.prints("cat /etc/motd", "pulled")
	m.exits(1, m.Try("gyrum status"), "has 1 problem", "watch.service has failed")

	// A job that runs gyrum status must not fail for its own last run.
	m.Shell("systemctl start watch.service")
	m.exits(0, m.Try("gyrum status"), "is in sync")
}

func TestStatusOverSSHShowsAFailedJob(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	network := realhost.NewNetwork(t)
	controller := bootSSH(t, "controller", lockoutRecipe(), network)
	m := bootSSH(t, "t", lockoutRecipe(), network)
	m.Write("/etc/ssh/keys", controller.Shell("cat /etc/ssh/keys"))
	controller.logInAs("nopw@" + m.Address())

	m.unit("job.timer", "[Timer]\nOnCalendar=yearly\n")
	m.unit("job.service", "[Service]\nType=oneshot\nExecStart=/bin/false\n")
	controller.resources("- {type: systemd_unit, name: job.timer, state: started}")
	controller.operator(0, "gyrum ssh apply --auto-confirm")
	controller.operator(0, "gyrum ssh status", "in sync")

	m.exits(1, m.Try("systemctl start job.service"))
	controller.operator(1, "gyrum ssh status", "job.service has failed", "journalctl -u job.service (on t)")
	controller.operator(1, "gyrum ssh status -o json", "failed_jobs")

	controller.put("catalog.yaml", "fail_on_problems: false\n")
	controller.operator(0, "gyrum ssh status", "job.service has failed")

	controller.put("catalog.yaml", "check_schedule: weekly\nfail_on_problems: false\n")
	controller.operator(0, "gyrum ssh apply --auto-confirm")
	controller.operator(0, "gyrum ssh status", "job.service has failed")
	m.exits(0, m.Try("gyrum status"), "job.service has failed") // the host has no catalog, only the schedule
}
