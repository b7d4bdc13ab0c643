package hosts

import (
	"fmt"
	"net/http"
	"path"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// serveDebian is a proxy for apt that has an empty Debian archive at every URL.
func serveDebian(w http.ResponseWriter, r *http.Request) {
	isRelease := path.Base(r.URL.Path) == "Release" && !strings.Contains(r.URL.Path, "/binary-")
	switch {
	case isRelease:
		fmt.Fprintf(w, "Origin: Debian\nVersion: 12\nCodename: %s\nComponents: main\n"+
			"Date: Sat, 10 Jun 2023 09:00:00 UTC\n", path.Base(path.Dir(r.URL.Path)))
	case path.Base(r.URL.Path) != "Packages":
		http.NotFound(w, r)
	}
}

func TestAutomaticUpdatesNeedASecurityRepository(t *testing.T) {
	t.Parallel()
	recipe := realhost.Library("unattended-upgrades")
	m := bootSSH(t, "t", recipe, nil)
	go http.Serve(m.Listen("127.0.0.1:3142"), http.HandlerFunc(serveDebian))
	m.Write("/etc/apt/apt.conf.d/90proxy",
		"Acquire::http::Proxy \"http://127.0.0.1:3142\";\nAcquire::AllowInsecureRepositories \"true\";\n")
	m.Write("/etc/apt/sources.list.d/mirror.list", "deb http://mirror.example/debian codename main\n")
	m.Shell(`rm -f /etc/apt/apt.conf.d/20auto-upgrades; apt-get update -qq
		systemctl enable -q apt-daily-upgrade.timer; systemctl mask -q --now systemd-timedated`)
	m.operator(0, "gyrum ssh apply --auto-confirm && gyrum ssh doctor")

	m.Write("/etc/apt/apt.conf.d/20auto-upgrades", "APT::Periodic::Unattended-Upgrade \"1\";\n")
	m.Shell("systemctl disable -q apt-daily-upgrade.timer")
	m.operator(0, "gyrum ssh doctor")

	m.Shell("systemctl enable -q apt-daily-upgrade.timer")
	found := m.operator(1, "gyrum ssh doctor", "apt has no security repository")

	hasList := m.probe("apt-get indextargets --format '$(SITE) $(CODENAME)' | grep security | sort -u",
		"http://security.debian.org/debian-security codename-security")
	m.follow(found, advice{command: "echo", repairs: []probe{hasList}})
	m.operator(0, "gyrum ssh doctor")
}
