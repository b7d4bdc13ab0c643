package upgrade

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/fleet/filter"
	"gyrum.ai/fleet/view"
	"gyrum.ai/internal/compat"
	"gyrum.ai/internal/poll"
	"gyrum.ai/tools/internal/oldrelease"
	"gyrum.ai/tools/tests/realhost"
)

// today names the current programs among the releases of a mixed fleet.
const today = "today"

// mixedFleet is one test host with a hub, an operator and an agent, each of which can have any version.
type mixedFleet struct {
	t *testing.T
	h *realhost.Host
	// published counts the releases. Each one declares a missing file with its number, by which the hub shows that the host has it.
	published int
}

// The roles that the operators publish. RELEASE stands for the file that tells the releases apart.
const (
	plainRole = "role: site\nversion: 1\nresources:\n  - {type: file, path: RELEASE, content: a}\n"
	// The derived field file of this parameter differs between 0.3.0 and 0.4.0. Roles with values were published with it.
	forwardingRole = plainRole + "  - {type: sysctl, name: net.ipv4.ip_forward, value: 1}\n"
	valuesRole     = forwardingRole + "values: {}\n"
	cueRole        = `package site

role:    "site"
version: 1
resources: [{type: "file", path: "RELEASE", content: "a"}, {type: "sysctl", name: "net.ipv4.ip_forward", value: 1}]
`
	// 0.3.0 accepts these two resources and does something else.
	absentValueRole = plainRole + "  - {type: setting, path: /srv/php.ini, format: ini, section: PHP, key: extension, value: ftp, state: absent}\n"
	fileModeRole    = plainRole + "  - {type: directory, path: /srv/z, recursive: true, file_mode: '0600'}\n"
	// 0.6.0 has added this field.
	satisfiedRole = plainRole + "  - {type: package, name: plain, satisfied_by: [bash]}\n"
	// 0.7.0 has added this one.
	fallbackRole = satisfiedRole + "  - {type: package, name: with-conf, fallback: plain}\n"
)

// newFeatures has a role for each release after 0.5.0 that has added a field, oldest first.
var newFeatures = []struct{ release, role string }{
	{"0.6.0", satisfiedRole},
	{"0.7.0", fallbackRole},
}

// TestAPartlyUpgradedFleet runs the real programs of builtReleases with each other.
func TestAPartlyUpgradedFleet(t *testing.T) {
	if testing.Short() {
		t.Skip("it builds the programs of earlier releases")
	}
	if why := realhost.Missing(); why != "" {
		t.Skip(why)
	}
	realhost.OneRelease(t)
	t.Parallel()
	f := bootMixedFleet(t)
	built := builtReleases()
	withMarkers := built[slices.Index(built, compat.LastWithoutMarkers)+1:]

	t.Log("the newest release takes today's version as a later one")
	f.keepsTheLaterProgram()

	t.Log("today's host follows the releases of all versions, also through an old hub")
	f.startHub("0.3.0")
	f.publish("0.2.0", plainRole)
	f.join(today)
	f.follows(today)
	f.publish("0.3.0", forwardingRole)
	f.follows(today)
	f.publish("0.3.0", cueRole)
	f.follows(today)

	t.Log("a host keeps the release of 0.3.0 across its upgrade")
	f.join("0.3.0")
	f.follows("0.3.0")
	f.upgrade(today)
	f.follows(today)
	f.publish("0.4.0", valuesRole)
	f.follows(today)
	for _, version := range withMarkers {
		f.publish(version, valuesRole)
		f.follows(today)
	}
	f.publish(today, absentValueRole)
	f.follows(today)

	t.Log("a host of 0.3.0 follows today's releases, except those that it would misread")
	f.startHub(today)
	f.join("0.3.0")
	f.refuses("0.4.0")
	f.publish(today, plainRole) // its first report tells the hub its version
	f.follows("0.3.0")
	for _, misread := range []string{absentValueRole, fileModeRole} {
		f.publish(today, valuesRole)
		f.follows("0.3.0")
		contains(t, f.publish(today, misread), "web-1 will refuse this catalog", "needs gyrum 0.4.0")
		f.refuses("0.4.0")
	}

	t.Log("a host of 0.4.0 follows them without a new release")
	f.upgrade("0.4.0")
	f.follows("0.4.0")
	f.publish(today, cueRole)
	f.follows("0.4.0")

	t.Log("it names the version for a new feature itself")
	f.publish(today, satisfiedRole)
	f.refuses("0.6.0")
	f.h.Await("journalctl -u gyrum-agent | grep 'needs gyrum 0.6.0'")
	f.upgrade(today)
	f.follows(today)

	t.Log("a later host follows today's releases, except those with a new feature")
	f.upgradeThrough(withMarkers)

	resource := newestResource(t)
	if resource != "" {
		t.Logf("it refuses a feature of the coming version:\n%s", resource)
		f.publish(today, "role: site\nversion: 1\nresources:\n- {type: file, path: RELEASE, content: a}\n"+resource)
		f.refuses(compat.Current)
		f.upgrade(today)
		f.follows(today)
	}

	t.Log("a host of 0.2.0 follows what it can")
	f.publish(today, plainRole)
	f.join("0.2.0")
	f.follows("0.2.0")
	f.publish(today, plainRole+"  - {type: cron_job, name: old, state: absent}\n")
	f.refuses("0.3.0")
}

// keepsTheLaterProgram lets the newest release and today's version take turns with gyrum ssh. The
// scheduled check must move to today's program, and stay with it.
func (f *mixedFleet) keepsTheLaterProgram() {
	f.h.Shell(`mkdir -p /srv/ssh/bin /srv/ssh/catalog/hosts /srv/ssh/catalog/host-roles
		cd /srv/ssh
		printf '#!/bin/sh\nfor command; do :; done\nexec sh -c "$command"\n' >bin/ssh
		chmod +x bin/ssh
		printf 'roles: [site]\ncheck_schedule: daily\n' >catalog/catalog.yaml
		cp /srv/catalog/hosts/web-1.yaml catalog/hosts`)
	f.h.Write("/srv/ssh/catalog/host-roles/site.yaml", strings.Replace(plainRole, "RELEASE", "/srv/ssh/file", 1))

	for _, step := range []struct{ controller, scheduled string }{
		{newestRelease, newestRelease},
		{today, compat.Current},
		{newestRelease, compat.Current},
	} {
		f.h.Shell("PATH=/srv/ssh/bin:$PATH /opt/" + step.controller + "/bin/gyrum ssh apply web-1 --auto-confirm " +
			"--catalog /srv/ssh/catalog --state-dir /srv/ssh/state --program-dir /opt/uploads")
		contains(f.t, f.h.Shell("/opt/uploads/gyrum-schedule/gyrum version"), "gyrum "+step.scheduled)
	}
	f.h.Shell("systemctl disable --now gyrum-schedule.timer")
}

// upgradeThrough takes a new host through some releases that read markers. It refuses a feature of
// a later release, and follows that same catalog after its upgrade.
func (f *mixedFleet) upgradeThrough(versions []string) {
	f.publish(today, valuesRole)
	f.join(versions[0])
	f.follows(versions[0])

	at := 0
	for _, feature := range newFeatures {
		f.publish(today, feature.role)
		for !since(versions[at], feature.release) {
			f.refuses(feature.release)
			at++
			f.upgrade(versions[at])
		}
		f.follows(versions[at])
	}

	for _, version := range versions[at+1:] {
		f.upgrade(version)
		f.follows(version)
	}
}

// newestResource returns a resource that no release knows, as a list. It returns "" if the coming version has no new field or type yet.
func newestResource(t *testing.T) string {
	for _, s := range collectSamples(t) {
		isOneResource := strings.HasPrefix(s.name, "- ")
		if isOneResource && s.editions[0].Since == compat.Current {
			return s.name
		}
	}
	return ""
}

func bootMixedFleet(t *testing.T) *mixedFleet {
	units, err := filepath.Abs(repository + "/packaging")
	if err != nil {
		t.Fatal(err)
	}
	binds := []realhost.Bind{{Outside: programs(t), Inside: "/opt/today/bin"}, {Outside: units, Inside: "/opt/today/packaging"}}
	for _, release := range builtReleases() {
		dir, err := oldrelease.Programs(repository, commits[release])
		if err != nil {
			t.Fatal(err)
		}
		binds = append(binds, realhost.Bind{Outside: dir, Inside: "/opt/" + release})
	}
	h := boot(t, programs(t), binds...)
	h.Shell(`mkdir -p /srv/out /srv/z /etc/gyrum-hub
		gyrum init -q /srv/catalog
		cd /srv/catalog
		rm -rf hosts/* host-roles/* tests gyrum.lock
		echo 'roles: [site]' >catalog.yaml
		printf 'name: web-1\nroles: [site]\n' >hosts/web-1.yaml
		printf '[PHP]\nextension = gd\n' >/srv/php.ini
		ssh-keygen -q -t ed25519 -N '' -C alice -f /srv/out/alice
		echo "people: [{name: alice, role: admin, key: $(cat /srv/out/alice.pub)}]" >/etc/gyrum-hub/config.yaml
		echo "alice $(cat /srv/out/alice.pub)" >signers`)
	return &mixedFleet{t: t, h: h}
}

func (f *mixedFleet) startHub(version string) {
	f.h.Shell("systemctl stop hub || true; systemd-run --collect -u hub -p Type=notify /opt/" + version + "/bin/gyrum-hub")
	f.h.Await("journalctl -u hub -o cat | grep -o 'https://[^ /]*#[^ ]*' >/srv/out/hub")
}

func (f *mixedFleet) releaseFile() string { return fmt.Sprintf("/srv/release-%d", f.published) }

// publish publishes a role with the programs of a version, and returns what they print.
func (f *mixedFleet) publish(version, role string) string {
	f.t.Helper()
	f.published++
	file := "/srv/catalog/host-roles/site.yaml"
	if role == cueRole {
		file = "/srv/catalog/host-roles/site.cue"
	}
	f.h.Shell("rm -f /srv/catalog/host-roles/site.*")
	f.h.Write(file, strings.Replace(role, "RELEASE", f.releaseFile(), 1))
	return f.h.Shell(operator + "/opt/" + version + "/bin/gyrum fleet publish 2>&1")
}

// install gives the host the units of a version, as its package would.
func (f *mixedFleet) install(version string) {
	f.h.Shell(`systemctl stop gyrum-agent || true
		cd /opt/` + version + `
		for unit in gyrum-agent.service gyrum-link.socket gyrum-link@.service; do
			sed -E "s,/usr/[a-z/]*/(gyrum(-link)?)( |\$),$PWD/bin/\1\3," packaging/units/$unit >/etc/systemd/system/$unit
		done
		cp packaging/etc/default/gyrum /etc/default/gyrum
		systemctl daemon-reload
		systemctl reset-failed
		systemctl restart gyrum-link.socket`)
}

// join replaces the host with a new one that has a version.
func (f *mixedFleet) join(version string) {
	f.install(version)
	f.h.Shell(operator + `rm -rf /var/lib/gyrum /etc/gyrum
		/opt/` + version + `/bin/gyrum join "$(gyrum fleet invite --replace web-1 | grep -o 'gj1\.[A-Za-z0-9_-]*')"`)
}

func (f *mixedFleet) upgrade(version string) {
	f.install(version)
	f.h.Shell("systemctl start gyrum-agent")
}

// await waits until the hub shows the host in some state.
func (f *mixedFleet) await(what string, reached func(view.Fleet, view.Host) bool) {
	f.t.Helper()
	var shown string
	ok := poll.Until(func() bool {
		var fleet view.Fleet
		shown = f.h.Try(operator + "gyrum fleet status -o json").Stdout
		return json.Unmarshal([]byte(shown), &fleet) == nil && len(fleet.Hosts) == 1 && reached(fleet, fleet.Hosts[0])
	})
	if !ok {
		f.t.Fatalf("expected that %s; the hub shows %s\n%s", what, shown, f.h.Shell("journalctl -o cat -n 20 -u gyrum-agent"))
	}
}

// follows waits until a host of a version has checked the newest release, and the hub recognizes its catalog.
func (f *mixedFleet) follows(version string) {
	f.t.Helper()
	reports := strings.Fields(f.h.Shell("/opt/" + version + "/bin/gyrum version"))[1]
	f.await("the host of "+version+" follows "+f.releaseFile(), func(fleet view.Fleet, host view.Host) bool {
		hasChecked := slices.ContainsFunc(fleet.Changes, func(c view.Change) bool { return c.Resource.ID == "file:"+f.releaseFile() })
		return hasChecked && !host.Behind && !strings.Contains(host.Note, "release") && f.runs(version, host, reports)
	})
}

// runs reports whether the hub's row is from the program of a version, which prints its version as reports.
func (f *mixedFleet) runs(version string, host view.Host, reports string) bool {
	return host.Gyrum == reports && host.CanPatch == (version != "0.2.0")
}

// refuses waits until the hub names the version that the host needs, and checks that the host has not installed the newest release.
func (f *mixedFleet) refuses(needed string) {
	f.t.Helper()
	f.await("the host needs "+needed, func(_ view.Fleet, host view.Host) bool {
		return host.State == filter.Error && strings.Contains(host.Note, "needs gyrum "+needed)
	})
	if found := f.h.Try("grep -rw " + f.releaseFile() + " /etc/gyrum/catalog/").Stdout; found != "" {
		f.t.Errorf("the host has installed the release: %s", found)
	}
}
