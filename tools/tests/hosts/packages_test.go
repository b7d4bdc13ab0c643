package hosts

import (
	"strings"
	"testing"
	"time"

	"gyrum.ai/tools/tests/realhost"
)

// installed returns dpkg's version and status of a package. It returns "" for a package that dpkg knows only as a
// dependency of others.
func (m *managed) installed(name string) string {
	return strings.TrimPrefix(m.Run("dpkg-query", "-W", "-f=${Version} ${Status}", name).Stdout, " unknown ok not-installed")
}

// apt changes packages as an administrator would.
func (m *managed) apt(arguments string) {
	m.t.Helper()
	m.Shell("DEBIAN_FRONTEND=noninteractive apt-get -y -qq --allow-downgrades --allow-change-held-packages " + arguments + " >/dev/null 2>&1")
}

// TestPackageStates takes one host through the states that dpkg can report for a package.
func TestPackageStates(t *testing.T) {
	t.Parallel()
	m := boot(t)
	for _, c := range []struct{ name, before, declared, want, after string }{
		{"never seen, absent", "true", "name: plain, state: absent", "", ""},
		{"never seen, present", "true", "name: plain", "install package:plain", "1.0 install ok installed"},
		{"present is present", "true", "name: plain", "", "1.0 install ok installed"},
		{"only its configuration is left, absent", "apt-get install -y with-conf; dpkg -r with-conf", "name: with-conf, state: absent", "", "2.0 deinstall ok config-files"},
		{"only its configuration is left, present", "true", "name: with-conf", "install package:with-conf", "2.0 install ok installed"},
		{"absent removes and does not purge", "true", "name: with-conf, state: absent", "remove package:with-conf", "2.0 deinstall ok config-files"},
		{"held is present", "apt-mark hold plain", "name: plain", "", "1.0 hold ok installed"},
		{"not configured is drift", "apt-get install -y -q mail-one; dpkg --unpack /srv/repo/mail-one_1.0_all.deb", "name: mail-one", "install package:mail-one", "1.0 install ok installed"},
		{"an exact version", "true", `name: gyrum-prober, version: "1.1-1"`, "install package:gyrum-prober", "1.1-1 install ok installed"},
		{"an exact version, whatever newer one there is", "true", `name: gyrum-prober, version: "1.1-1"`, "", "1.1-1 install ok installed"},
		{"any version, whatever newer one there is", "true", "name: gyrum-prober", "", "1.1-1 install ok installed"},
		{"a candidate for release is older than the release", "true", `name: gyrum-prober, version: "2.0~rc1-1"`, "upgrade package:gyrum-prober", "2.0~rc1-1 install ok installed"},
		{"upgrade", "true", `name: gyrum-prober, version: "2.0-1"`, "upgrade package:gyrum-prober", "2.0-1 install ok installed"},
		{"downgrade where an exact version asks", "true", `name: gyrum-prober, version: "1.0-1"`, "upgrade package:gyrum-prober", "1.0-1 install ok installed"},
		{"a version that does not exist", "true", `name: gyrum-prober, version: "9"`, "fails: upgrade package:gyrum-prober", "1.0-1 install ok installed"},
		{"another version of a held package", "apt-mark hold gyrum-prober", `name: gyrum-prober, version: "1.1-1"`, "error: upgrade package:gyrum-prober", "1.0-1 hold ok installed"},
		{"a name that only others provide", "true", "name: mail-system", "error: install package:mail-system", ""},
		{"an unknown name", "true", "name: nosuchpackage", "fails: install package:nosuchpackage", ""},
		{"marked as automatically installed", "apt-mark auto plain; apt-mark unhold plain", "name: plain", "install package:plain", "1.0 install ok installed"},
		{"on hold as declared", "true", "name: plain, hold: true", "install package:plain", "1.0 hold ok installed"},
		{"another version of a package with a declared hold", "true", `name: gyrum-prober, version: "1.1-1", hold: true`, "upgrade package:gyrum-prober", "1.1-1 hold ok installed"},
		{"released as declared", "true", "name: plain, hold: false", "install package:plain", "1.0 install ok installed"},
		{"purge removes what is left", "true", "name: with-conf, state: absent, purge: true", "remove package:with-conf", ""},
		{"a name with signs of a pattern", "true", "name: lib++.1", "install package:lib++.1", "1.0 install ok installed"},
		{"an unknown architecture", "true", "name: 'plain:nosucharch', state: absent", "", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			m := m.in(t)
			m.Shell("exec >/dev/null 2>&1; export DEBIAN_FRONTEND=noninteractive; " + c.before)
			m.resources("- {type: package, " + c.declared + "}")
			o := m.check()
			want, fails := strings.CutPrefix(c.want, "fails: ")
			if o.drifted() != want {
				t.Fatalf("check: %q, want %q\n%s", o.drifted(), c.want, o)
			}
			switch {
			case fails: // the package lists could have it after the next update
				if o := m.apply(); o.code != 1 {
					t.Errorf("apply: %s", o)
				}
			case strings.HasPrefix(c.want, "error"):
				if o.code != 1 || o.last().Items[0].Blocked == "" {
					t.Errorf("exit %d, blocked %q", o.code, o.last().Items[0].Blocked)
				}
				if o := m.apply(); o.code != 1 {
					t.Errorf("apply: %s", o)
				}
			default:
				m.converge()
			}
			name, _, _ := strings.Cut(strings.TrimPrefix(c.declared, "name: "), ",")
			if got := m.installed(strings.Trim(name, "'")); got != c.after {
				t.Errorf("dpkg says %q, want %q", got, c.after)
			}
		})
	}
	if got := m.installed("mail-two"); got != "" {
		t.Errorf("a package was installed that is not declared: %s", got)
	}
}

func TestProvidersOfAVirtualPackageAreNamed(t *testing.T) {
	t.Parallel()
	m := boot(t)
	m.resources("- {type: package, name: mail-system}")
	o := m.check()
	if it := o.find("package:mail-system"); o.code != 1 || !strings.Contains(it.Blocked, "mail-one") || !strings.Contains(it.Blocked, "mail-two") {
		t.Errorf("check: %s", o)
	}
	// An installed provider must not satisfy the resource. Otherwise two roles could keep replacing each other's
	// provider.
	m.apt("install mail-one")
	if o := m.apply(); o.code != 1 || !strings.Contains(o.find("package:mail-system").Blocked, "mail-one") {
		t.Errorf("apply: %s", o)
	}
	o = m.check()
	if o.find("package:mail-system").Reason.Code != "virtual-package" {
		t.Errorf("check with a provider: %s", o)
	}

	// A real package can have a name that an installed one provides.
	m.Publish(realhost.Deb{Name: "mail-system", Version: "1.0"})
	m.Shell("rm -r /var/lib/apt/lists/*") // as on a new cloud server
	o = m.apply()
	if o.code != 0 {
		t.Errorf("apply with a real package: %s", o)
	}
	m.prints("dpkg-query -Wf '${Version}' mail-system", "1.0")
}

// TestPackageNamesAreNoPatterns uses names that dpkg or apt would read as a pattern, an option or a version.
func TestPackageNamesAreNoPatterns(t *testing.T) {
	t.Parallel()
	m := boot(t)
	before := m.Shell("dpkg-query -W")
	for _, name := range []string{"pl*", "-l", "lib++.", "pla.n", "plain+", "plain/stable", "plain=1.0"} {
		m.resources("- {type: package, name: '" + name + "'}")
		if o := m.apply(); o.code != 1 {
			t.Errorf("package %q: %s", name, o)
		}
	}
	if after := m.Shell("dpkg-query -W"); after != before {
		t.Errorf("packages were installed: %s", after)
	}
}

func TestRemovalThatTakesOthersAlong(t *testing.T) {
	t.Parallel()
	m := boot(t)
	m.apt("install needs-part")
	for name, declared := range map[string]string{
		"the other is declared present": "- {type: package, name: base-part, state: absent}\n- {type: package, name: needs-part}",
		"the other is not declared":     "- {type: package, name: base-part, state: absent}",
	} {
		t.Run(name, func(t *testing.T) {
			m := m.in(t)
			m.resources(declared)
			o := m.check()
			if it := o.find("package:base-part"); o.code != 1 || it.Action.Verb != "remove" || !strings.Contains(it.Blocked, "needs-part") {
				t.Errorf("check: %s", o)
			}
			if o := m.apply(); o.code != 1 {
				t.Errorf("apply: %s", o)
			}
			if got := m.installed("base-part"); got != "1.0 install ok installed" {
				t.Errorf("base-part: %s", got)
			}
		})
	}
	for _, order := range [][2]string{{"needs-part", "base-part"}, {"base-part", "needs-part"}} {
		m.apt("install needs-part")
		m.resources("- {type: package, name: " + order[0] + ", state: absent}\n- {type: package, name: " + order[1] + ", state: absent}")
		m.converge()
		for _, name := range order {
			if got := m.installed(name); got != "" {
				t.Errorf("%v: %s is %s", order, name, got)
			}
		}
	}
}

// TestOnePackageMakesRoomForAnother replaces a package that others need by one that does the same for them, such as a mail server.
func TestOnePackageMakesRoomForAnother(t *testing.T) {
	t.Parallel()
	m := boot(t)
	m.Publish(realhost.Deb{Name: "mail-user", Version: "1", Control: []string{"Depends: mail-one | mail-two"}})
	m.Shell("apt-get update -qq")
	m.apt("install mail-one mail-user")
	declare := func(first, second string) {
		m.resources("- {type: package, name: " + first + "}\n- {type: package, name: " + second + "}")
	}
	declare("mail-one, state: absent", "mail-two")
	m.converge()
	declare("mail-one", "mail-two, state: absent")
	m.converge()
	if got := m.installed("mail-one") + m.installed("mail-user") + m.installed("mail-two"); got != "1.0 install ok installed1 install ok installed" {
		t.Errorf("dpkg says %s", got)
	}
}

// TestAnotherPackageLacksWhatItNeeds installs a package by dpkg alone, as people do. apt then refuses everything until that is repaired.
func TestAnotherPackageLacksWhatItNeeds(t *testing.T) {
	t.Parallel()
	m := boot(t)
	for _, state := range []string{"present", "absent"} {
		m.Shell("dpkg -r needs-part base-part >/dev/null 2>&1; dpkg -i /srv/repo/needs-part_* >/dev/null 2>&1 || true")
		m.resources("- {type: package, name: plain, state: " + state + "}")
		if o := m.gyrum("apply", "--confirm-plan", m.check().last().PlanHash); o.code != 0 || m.installed("needs-part") != "1:0.5 install ok installed" {
			t.Errorf("apply of %s: %s", state, o)
		}
	}
}

// TestAnUnreachableRepositoryIsNamed checks that nobody looks for a mistake in the name of a package if its repository did not answer.
func TestAnUnreachableRepositoryIsNamed(t *testing.T) {
	t.Parallel()
	m := boot(t)
	m.Write("/etc/apt/sources.list.d/dead.list", "deb [trusted=yes] http://127.0.0.1:9/debian x main\n")
	m.resources("- {type: package, name: plain}\n- {type: file, path: /etc/between, content: x}\n- {type: package, name: only-there}")
	o := m.apply()
	if o.find("package:plain").status() != "applied" || o.find("package:only-there").status() != "failed" || !strings.Contains(o.String(), "Failed to fetch http://127.0.0.1:9") {
		t.Errorf("apply: %s", o)
	}
}

// TestAptRunsUnattended checks that gyrum waits for apt's locks and never breaks them, and that apt never asks a
// question.
func TestAptRunsUnattended(t *testing.T) {
	t.Parallel()
	m := boot(t)
	hold := func(m *managed, seconds string) *realhost.Process {
		p := m.Start("perl", "-MFcntl", "-e", `open(F, "+>>", "/var/lib/dpkg/lock-frontend") or die $!; `+
			`my $l = pack("s s x4 l! l! i x4", F_WRLCK, 0, 0, 0, 0); fcntl(F, F_SETLK, $l) or die $!; open(M, ">", "/run/held"); close(M); sleep `+seconds)
		m.await("test -e /run/held")
		m.Shell("rm /run/held")
		return p
	}

	t.Run("a lock that is given up", func(t *testing.T) {
		m := m.in(t)
		m.resources("- {type: package, name: plain}")
		holder := hold(m, "4")
		if o := m.check(); o.code != 2 || o.drifted() != "install package:plain" {
			t.Errorf("check needs the lock: %s", o)
		}
		m.converge()
		holder.Wait()
	})

	t.Run("a configuration file that was edited", func(t *testing.T) {
		m := m.in(t)
		m.apt("install with-conf=1.0")
		m.Shell("echo edited >/etc/with-conf.conf")
		m.resources(`- {type: package, name: with-conf, version: "2.0"}`)
		begun := time.Now()
		m.converge()
		if got := m.Shell("cat /etc/with-conf.conf"); got != "edited" {
			t.Errorf("the edited file reads %q", got)
		}
		if took := time.Since(begun); took > time.Minute {
			t.Errorf("it took %v", took)
		}
	})

	t.Run("a package that does not configure", func(t *testing.T) {
		m := m.in(t)
		m.resources("- {type: package, name: broken-postinst}\n- {type: file, path: /etc/after, content: x}")
		if o := m.apply(); o.code != 1 || o.find("package:broken-postinst").status() != "failed" || o.find("file:/etc/after").status() != "skipped" {
			t.Errorf("apply: %s", o)
		}
		// A half-installed package is drift.
		if o := m.check(); o.find("package:broken-postinst").Resource.ID == "" {
			t.Errorf("check: %s", o)
		}
		m.apt("remove broken-postinst || dpkg --purge --force-all broken-postinst")
	})
}

// TestBrokenPackageDatabaseIsAnErrorAndNotAbsence checks that a package is unobservable, and not absent, when dpkg's
// database cannot be read.
func TestBrokenPackageDatabaseIsAnErrorAndNotAbsence(t *testing.T) {
	t.Parallel()
	m := boot(t)
	m.resources("- {type: package, name: plain, state: absent}\n- {type: file, path: /etc/made, content: x}")
	m.Shell("mv /var/lib/dpkg/status /var/lib/dpkg/kept; printf 'Package plain\\nno colon\\n' >/var/lib/dpkg/status")
	o := m.check()
	if it := o.find("package:plain"); o.code != 1 || it.Severity != "error" || it.Reason.Code != "unobservable" {
		t.Errorf("check: %s", o)
	}
	if !strings.Contains(o.drifted(), "write file:/etc/made") {
		t.Errorf("the other types do not go on: %s", o)
	}
}
