package discover

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

// installedStanza returns the entry of a package in dpkg's database.
func installedStanza(name string, fields ...string) string {
	return strings.Join(append([]string{"Package: " + name, "Status: install ok installed"}, fields...), "\n") + "\n\n"
}

// answering returns a Run that has an output for each subcommand.
func answering(outputs map[string]string) runFunc {
	return func(_ context.Context, argv ...string) (string, error) { return outputs[argv[1]], nil }
}

func TestAPackageThatNoSourceOffersIsDeclaredOnlyWithItsFiles(t *testing.T) {
	h := machine(t, map[string]string{
		"/var/lib/dpkg/status": installedStanza("apt", "Priority: required") + installedStanza("tree") +
			installedStanza("libapt-pkg6.0", "Source: apt") + installedStanza("old-tool", "Depends: tree") +
			installedStanza("vendor") + installedStanza("usr-is-merged", "Source: usrmerge"),
		"/var/lib/dpkg/info/vendor.list": "/etc/vendor\n",
		"/etc/vendor/site.conf":          "a = 1\n",
		"/etc/apt/apt.conf.d/90own":      "// This makes a role with the name of the library's source.\n",
	})
	h.Run = answering(map[string]string{"madison": "tree | 1\nusr-is-merged | 1\n"})

	s := adoptAll(t, readMachine(t, h), Declared{})
	for name, want := range map[string]bool{"libapt-pkg6.0": false, "old-tool": false, "tree": true, "vendor": true} {
		if s.Declares("package:"+name) != want {
			t.Errorf("%s is declared: %v", name, !want)
		}
	}
	expectParts(t, fmt.Sprint(s.Omitted), "the packages libapt-pkg6.0, old-tool ", "the .deb file of vendor")
	expectParts(t, namesOf(s.Roles), "!usrmerge") // it is no role for /usr/local/bin/app
}

func TestOnlyTheEditsOfObsoleteFilesAreAdopted(t *testing.T) {
	obsolete := " " + md5Of("shipped\n") + " obsolete"
	h := machine(t, map[string]string{
		"/var/lib/dpkg/status": installedStanza("tree",
			"Conffiles:", " /etc/init.d/tree"+obsolete, " /etc/tree.conf"+obsolete),
		"/var/lib/dpkg/info/tree.list": "/etc/init.d/tree\n/etc/tree.conf\n",
		"/etc/init.d/tree":             "shipped\n",
		"/etc/tree.conf":               "edited\n",
		"/etc/rc5.d/S01tree":           "",
	})
	h.Run = answering(map[string]string{"show": "Id=tree.service\nLoadState=loaded\nUnitFileState=generated\n" +
		"SourcePath=/etc/init.d/tree\nFragmentPath=/run/systemd/generator.late/tree.service\nActiveState=active"})

	tree := roleNamed(t, adoptAll(t, readMachine(t, h), Declared{}), "tree")
	expectParts(t, string(tree.YAML()), "path: /etc/tree.conf", "!tree.service", "!init.d")
}

func TestAnUnusualModeIsListedUnlessAFirstInstallationHasSetIt(t *testing.T) {
	const path = "/etc/nginx/mime.types"
	for _, c := range []struct {
		mode          os.FileMode
		changed, want string
	}{
		{0o600, "09:00:00", "listed"},
		{0o600, "10:02:05", "listed"},
		{0o600, "10:00:05", "the package's"},
		{0o644, "09:00:00", "the package's"},
	} {
		h := agedMachine(t, nil, map[string]string{path: c.changed})
		err := os.Chmod(h.path(path), c.mode)
		if err != nil {
			t.Fatal(err)
		}

		got := fate(readMachine(t, h).Survey(Declared{}), path)
		if got != c.want {
			t.Errorf("with the mode %o from %s, the file is %s", c.mode, c.changed, got)
		}
	}
}

func TestASocketThatReplacesAServiceIsStartedOnlyIfThatIsStopped(t *testing.T) {
	const ofNginx = "LoadState=loaded\nFragmentPath=/lib/systemd/system/nginx.service\n"
	const socket = ofNginx + "Id=nginx.socket\nActiveState=active\nUnitFileState=enabled\n\n"
	const service = ofNginx + "Id=nginx.service\nCanReload=yes\nTriggeredBy=nginx.socket\n"
	behindSocket := []string{"name: nginx.socket, enabled: true", "restart_on", "!reload_on"}
	for state, want := range map[string][]string{
		"ActiveState=active\nUnitFileState=disabled": behindSocket,

		runningNginx:  behindSocket,
		disabledNginx: {"name: nginx.socket, state: started", "name: nginx.service, state: stopped"},
	} {
		h := machine(t, nil)
		h.Run = answering(map[string]string{"show": socket + service + state})

		expectParts(t, string(roleNamed(t, readMachine(t, h).Survey(Declared{}), "nginx").YAML()), want...)
	}
}

func TestARoleDeclaresAnotherServiceOnlyForItsAccountsAndDirectories(t *testing.T) {
	for name, c := range map[string]struct {
		script              string
		isStandard, repeats bool
	}{
		"a certificate":                       {script: "serve snakeoil\n"},
		"a directory":                         {script: "serve /etc/common/app.conf\n", repeats: true},
		"a directory of a usual installation": {script: "serve /etc/common/app.conf\n", isStandard: true},
	} {
		t.Run(name, func(t *testing.T) {
			m := serverWithHistory(t, map[string]string{
				"/var/lib/dpkg/status": installedStanza("alpha", "Depends: ssl-cert, other") +
					installedStanza("ssl-cert") + installedStanza("other"),
				"/var/lib/apt/extended_states": "Package: ssl-cert\nAuto-Installed: 1\n\n" +
					"Package: other\nAuto-Installed: 1\n",
				"/var/lib/dpkg/info/ssl-cert.list": "/etc/common\n",
				"/var/lib/dpkg/info/other.list":    "/etc/common\n",
				"/etc/common/app.conf":             "a = 1\n",
				"/usr/local/bin/app":               c.script,
			})
			if !strings.Contains(c.script, "/etc/common") {
				delete(m.owners, "/etc/common")
			}
			m.packages["other"].Standard = c.isStandard

			s := adoptAll(t, m, Declared{})
			isAlpha := func(x Resource) bool { return x.ID() == "package:alpha" }
			if slices.ContainsFunc(roleNamed(t, s, "app").Resources, isAlpha) != c.repeats {
				t.Errorf("the role is\n%s", roleNamed(t, s, "app").YAML())
			}
			if !c.repeats {
				expectParts(t, string(s.InApplyOrder()[0].YAML()), "role: packages", "which the role app needs")
			}
		})
	}
}

func TestAServiceThatWasOnlyRecommendedIsDeclaredWithItsProgram(t *testing.T) {
	status := installedStanza("cron", "Priority: important", "Recommends: mail-daemon") +
		installedStanza("mail-daemon", "Source: mail", "Depends: mail-base") +
		installedStanza("mail-base", "Source: mail", "Depends: mail-config") +
		installedStanza("mail-config", "Source: mail")
	const mark = "Package: mail-%s\nAuto-Installed: 1\n\n"
	h := machine(t, map[string]string{
		"/var/lib/dpkg/status":                status,
		"/var/lib/apt/extended_states":        fmt.Sprintf(mark+mark+mark, "daemon", "base", "config"),
		"/var/lib/dpkg/info/mail-config.list": "/etc/mail\n",
		"/etc/mail/relay.conf":                "a = 1\n",
	})

	mail := roleNamed(t, adoptAll(t, readMachine(t, h), Declared{}), "mail")
	expectParts(t, string(mail.YAML()), "{type: package, name: mail-daemon}")
}

func TestNoRoleStartsCloudInit(t *testing.T) {
	for state, isDeclared := range map[string]bool{runningNginx: false, disabledNginx: true} {
		h := machine(t, nil)
		h.Run = replacing(h.Run, runningNginx, state)
		m := readMachine(t, h)
		m.packages["nginx-common"].Source = "cloud-init"
		m.units["nginx.service"].services = nil

		if adoptAll(t, m, Declared{}).Declares("systemd_unit:nginx.service") != isDeclared {
			t.Errorf("with %q, its unit is declared: %v", state, !isDeclared)
		}
	}
}

func TestStandardPackagesAreListedWithoutTheInstallersLog(t *testing.T) {
	files := map[string]string{"/var/lib/dpkg/status": installedStanza("wget", "Priority: standard", "Depends: lib") +
		installedStanza("lib", "Priority: standard") + installedStanza("dash", "Essential: yes")}
	listed := func() string { return fmt.Sprint(readMachine(t, machine(t, files)).Survey(Declared{}).Omitted) }
	expectParts(t, listed(), "the standard packages wget ")

	files["/var/log/bootstrap.log"] = ""
	expectParts(t, listed(), "!wget")
}

func TestASharedLibraryDoesNotMoveAModuleBeforeItsServer(t *testing.T) {
	m := serverWithHistory(t, map[string]string{
		"/var/lib/dpkg/status": installedStanza("nginx") + installedStanza("alpha", "Depends: lib") +
			installedStanza("of-image", "Depends: lib") + installedStanza("lib", "Provides: old-lib"),
		"/var/lib/apt/extended_states": "Package: lib\nAuto-Installed: 1\n",
	})

	expectParts(t, string(adoptAll(t, m, Declared{}).InApplyOrder()[0].YAML()),
		"  - {type: package, name: nginx}\n  - {type: package, name: alpha}\n")
}

func TestAStoppedInstanceThatAGeneratorEnablesIsNotDeclared(t *testing.T) {
	m := readMachine(t, machine(t, map[string]string{"/var/lib/dpkg/status": installedStanza("systemd")}))
	cluster := &unit{name: "postgresql@15-main.service", instance: true, enabled: "enabled-runtime"}

	if r, isDeclared := m.unitResource(cluster); isDeclared {
		t.Errorf("it is declared as %+v", r)
	}
}

func TestTheUnitsOfSystemdAreNotAdoptedWhenItWasInstalledLater(t *testing.T) {
	h := machine(t, map[string]string{
		"/var/lib/dpkg/status":            installedStanza("systemd"),
		"/var/lib/dpkg/info/systemd.list": "/lib/systemd/system/systemd-remount-fs.service\n",
	})
	h.Run = answering(map[string]string{"show": "Id=systemd-remount-fs.service\nLoadState=loaded\nActiveState=active\n" +
		"UnitFileState=enabled-runtime\nFragmentPath=/lib/systemd/system/systemd-remount-fs.service"})

	s := adoptAll(t, readMachine(t, h), Declared{})
	if s.Declares("systemd_unit:systemd-remount-fs.service") {
		t.Error("the unit is declared")
	}
}
