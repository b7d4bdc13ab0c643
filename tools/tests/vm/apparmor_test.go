package vm

import "strings"

// confinedScript starts a service that copies its configuration, and runs even if it cannot.
const confinedScript = `cat >/etc/apparmor.d/copier <<END
include <tunables/global>
profile copier {
  include <abstractions/base>
  /usr/bin/{cp,sleep} mr,
  /run/copier.conf w,
  include if exists <local/copier>
}
END
cat >/etc/systemd/system/copier.service <<END
[Service]
AppArmorProfile=copier
ExecStartPre=-/usr/bin/cp /srv/copier.conf /run/copier.conf
ExecStart=/usr/bin/sleep infinity
END
apparmor_parser -r /etc/apparmor.d/copier
`

const confinedResources = `
	- {type: file, path: /srv/copier.conf, content: declared}
	- {type: systemd_unit, name: copier.service, state: started, restart_on: ["file:/srv/copier.conf"]}`

// reportsWhatAppArmorDenies follows the advice for a denied file, with the rule in the catalog.
func (g *guest) reportsWhatAppArmorDenies() {
	const (
		local    = "/etc/apparmor.d/local/copier"
		rule     = `'"/srv/copier.conf" r,'`
		reloads  = "systemctl reload apparmor.service && systemctl restart copier.service"
		denied   = "AppArmor's profile copier has denied copier.service the reading of /srv/copier.conf"
		unloaded = "apparmor.service has not loaded the change of " + local
	)
	only := []string{"--only=file:/srv/copier.conf", "--only=systemd_unit:copier.service"}
	run := func(args ...string) *process { return g.startGyrum(append(args, only...)...) }

	g.shell(confinedScript)
	g.declare(liveResources() + confinedResources)
	g.ends(run("apply", "--auto-confirm"), 2,
		"problem: "+denied+"; add the rule "+rule+" to "+local+", and run "+reloads)
	g.shell("test ! -e /run/copier.conf")

	g.declare(liveResources() + confinedResources + "\n- {type: file, path: " + local + ", content: " + rule + "}")
	only = append(only, "--only=file:"+local)
	g.ends(run("apply", "--auto-confirm"), 2, "problem: "+unloaded)

	g.shell(reloads)
	g.prints("cat /run/copier.conf", "declared")
	result := run("check").wait()
	if result.Code != 0 || strings.Contains(result.Stdout, denied) || strings.Contains(result.Stdout, unloaded) {
		g.t.Errorf("the check after the repair: %s", result)
	}
}
