package hosts

import (
	"encoding/base64"
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

func TestNoPackageFromAnotherSource(t *testing.T) {
	t.Parallel()
	m := boot(t)
	const index, source = "main/binary-all/Packages", "/etc/apt/sources.list.d/vendor.sources"
	m.Repository("/srv/vendor", realhost.Deb{Name: "both", Version: "2.0"})
	m.Repository("/srv/other", realhost.Deb{Name: "both", Version: "1.0"}, realhost.Deb{Name: "early", Version: "1.0"})
	m.Write("/etc/apt/sources.list.d/other.list", "deb [trusted=yes] file:/srv/other ./\ndeb [trusted=yes] file:/srv/undeclared-and-gone ./\n")
	m.Shell("cd /srv/vendor; install -Dm644 Packages dists/stable/" + index)
	m.put("host-roles/t/files/wrong", m.sign("/srv/vendor/dists/stable", index))
	key := base64.StdEncoding.EncodeToString([]byte(m.sign("/srv/vendor/dists/stable", index)))
	m.put("host-roles/t/files/key", "-----BEGIN PGP PUBLIC KEY BLOCK-----\nComment: J\u00fcrgen\n\n"+key+"\n-----END PGP PUBLIC KEY BLOCK-----\n")
	declare := func(suite, component, key string) {
		m.resources(fmt.Sprintf(`
		- {type: package, name: early}
		- {type: apt_source, path: %s, uris: ["file:/srv/vendor"], suites: [%s], components: [%s], key: %s}
		- {type: package, name: both}
		`, source, suite, component, key))
	}
	for _, c := range [][3]string{{"typo", "main", "key"}, {"typo", "main", "key"}, {"stable", "main", "wrong"}, {"stable", "typo", "key"}} {
		if c[2] == "wrong" {
			m.Shell("rm " + source) // gyrum refuses to give an existing source a wrong key
		}
		declare(c[0], c[1], c[2])
		if o := m.apply(); o.code != 1 || !strings.Contains(o.String(), source+" is not usable") || m.Try("dpkg -s both").Code == 0 {
			t.Fatalf("%v: %s", c, o)
		}
		m.Shell("dpkg -s early && dpkg -r early")
	}
	declare("stable", "main", "key")
	m.converge()
	if got := m.installed("both"); got != "2.0 install ok installed" {
		t.Errorf("dpkg says %q", got)
	}
	for _, option := range []string{"Valid-Until-Min", "Valid-Until-Max", "Date-Max-Future"} {
		for _, other := range []string{"/etc/apt/sources.list.d/a.sources", "/etc/apt/sources.list.d/z.sources"} {
			m.Shell("{ cat " + source + "; echo " + option + ": 60; } >" + other)
			if o, apt := m.check(), m.Try("apt-get indextargets --no-release-info"); (o.code == 1) != (apt.Code != 0) {
				t.Errorf("%s in %s: the check and apt do not agree: %s\n%s", option, other, o, apt)
			}
			m.Shell("rm " + other)
		}
	}
}

func TestExtraPackagesStandUnderTheirCause(t *testing.T) {
	t.Parallel()
	m := boot(t)
	m.Repository("/srv/extra", realhost.Deb{Name: "first", Version: "1"}, realhost.Deb{Name: "second", Version: "1", Control: []string{"Depends: needed"}}, realhost.Deb{Name: "needed", Version: "1"})
	m.Write("/etc/apt/sources.list.d/extra.list", "deb [trusted=yes] file:/srv/extra ./\n")
	m.Shell(`apt-get -qq update; if apt-get --version | grep -q '^apt 3'; then echo 'APT::Solver "3.0";' >/etc/apt/apt.conf.d/solver; fi`)
	m.resources("- {type: package, name: first}\n- {type: package, name: second}")
	o := m.check()
	names := func(id string) bool {
		return strings.Contains(fmt.Sprint(o.find(id).Note, o.find(id).Action.Params), "needed")
	}
	if names("package:first") || !names("package:second") {
		t.Error(o)
	}
}
