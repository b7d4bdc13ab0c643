package hosts

import (
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

func TestRecommendedPackages(t *testing.T) {
	t.Parallel()
	m := boot(t)
	var packages []realhost.Deb
	for _, name := range []string{"lean", "full", "usual"} {
		packages = append(packages, realhost.Deb{Name: name, Version: "1", Control: []string{"Recommends: extra-" + name}},
			realhost.Deb{Name: "extra-" + name, Version: "1"})
	}
	m.Publish(packages...)
	m.resources(`
		- {type: package, name: lean, recommends: false}
		- {type: package, name: usual}
		- {type: package, name: full, recommends: true}
	`)
	for setting, want := range map[string]string{"true": "extra-full extra-usual", "false": "extra-full"} {
		m.Write("/etc/apt/apt.conf.d/zz", `APT::Install-Recommends "`+setting+`";`)
		m.Shell("apt-get -qq update")
		plan := m.check()
		for _, extra := range []string{"extra-lean", "extra-full", "extra-usual"} {
			if strings.Contains(plan.result.Stdout, extra) != strings.Contains(want, extra) {
				t.Errorf("apt's default is %s, and the plan is wrong about %s: %s", setting, extra, plan)
			}
		}
		m.converge()
		m.prints("dpkg --get-selections 'extra-*' | cut -f1 | xargs", want)
		m.Shell("dpkg --purge lean usual full " + want)
	}
}
