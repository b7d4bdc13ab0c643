package main

import (
	"fmt"
	"strings"

	"gyrum.ai/tools/tests/realhost"
)

// workload is a policy that every tool gets in its own language.
type workload struct {
	name string
	// files are small files in /etc/many, packages are in the host's repository, and units start at once.
	files, packages, units int
	// settings are keys of /etc/many/settings.ini, which has ten lines for each.
	settings int
	// runs is the number of applies that gyrum's journal has at least.
	runs int
	// example is set for the role gyrum-prober: a package, a folder, a file and a unit.
	example bool
	// tutorial is set for the role of the tutorial, which only gyrum and Ansible have.
	tutorial bool
	// mixed gives gyrum resources of seven more types. The peers get only the files.
	mixed bool
	// alone is set if only gyrum is measured.
	alone bool
}

// verify returns a shell command that fails unless the host is as declared. It uses none of the measured tools.
func (w workload) verify() string {
	switch {
	case w.tutorial:
		return tutorialVerify
	case w.files > 0:
		return `cd /etc/many; grep -r --include='*.conf' '' . | sort | cmp - /etc/bench.want
			test -z "$(find . -name '*.conf' ! '(' -perm 644 -user root -group root -size 12c ')')"`
	case w.settings > 0:
		return fmt.Sprintf(`test "$(grep -c '^key[0-9]* = new$' /etc/many/settings.ini)" = %d`, w.settings)
	case w.packages > 0:
		return eachNamed(w.packages, "dpkg -s many-N | grep -qx 'Status: install ok installed'\n")
	case w.units > 0:
		return running(w.unitNames())
	}
	return `test "$(stat -c %a:%U:%G /etc/gyrum/prober.yaml)" = 640:root:gyrum
		echo 'heartbeat_interval_seconds: 60' | cmp - /etc/gyrum/prober.yaml; ` + running(w.unitNames())
}

func (w workload) unitNames() string {
	if w.example {
		return "gyrum-prober.service"
	}
	return eachNamed(w.units, "many-N.service ")
}

// running returns a shell command that succeeds if all units are active and enabled. For systemctl is-active, one would be enough.
func running(units string) string {
	return fmt.Sprintf("/usr/bin/systemctl show --value -p ActiveState,UnitFileState %s | grep -cx -e active -e enabled | grep -qx %d",
		units, 2*len(strings.Fields(units)))
}

func (w workload) size() int { return max(w.files, w.packages, w.units, 1) }

// undo returns the shell command that takes away the first n resources. Some of them may be missing already.
func (w workload) undo(n int) string {
	switch {
	case w.tutorial:
		return tutorialUndo
	case w.files > 0:
		return fmt.Sprintf("seq -f /etc/many/%%05g.conf 0 %d | xargs rm -f", n-1)
	case w.settings > 0:
		return fmt.Sprintf(`for i in $(seq -f %%05g 0 %d); do printf '[s%%s]\nkey%%s = old\n' $i $i; printf 'other%%s = x\n' 1 2 3 4 5 6 7 8; done >/etc/many/settings.ini`,
			w.settings-1)
	case w.packages > 0:
		return fmt.Sprintf("dpkg --purge $(seq -f many-%%02g 0 %d) || true", n-1)
	case w.units > 0:
		return fmt.Sprintf("systemctl disable -q --now $(seq -f many-%%02g.service 0 %d) || true", n-1)
	}
	return "systemctl stop gyrum-prober.service || true; dpkg --purge gyrum-prober; rm -f /etc/gyrum/prober.yaml; systemctl daemon-reload"
}

// packagesOfWorkloads are small packages without scripts.
func packagesOfWorkloads() []realhost.Deb {
	var all []realhost.Deb
	for i := range 20 {
		name := fmt.Sprintf("many-%02d", i)
		all = append(all, realhost.Deb{Name: name, Version: "1.0", Files: map[string]string{"/usr/share/" + name + "/data": name + "\n"}})
	}
	return all
}

// unitsOfWorkloads is a shell command that writes the units.
const unitsOfWorkloads = `for i in $(seq -w 0 19); do
	printf '[Unit]\nStartLimitIntervalSec=0\n[Service]\nExecStart=/bin/sleep infinity\n[Install]\nWantedBy=multi-user.target\n' >/etc/systemd/system/many-$i.service
done
systemctl daemon-reload`

// each returns a text for each resource of a kind. The format gets its number.
func each(n int, format string) string {
	var b strings.Builder
	for i := range n {
		b.WriteString(strings.ReplaceAll(format, "N", fmt.Sprintf("%05d", i)))
	}
	return b.String()
}

// eachNamed is each for resources whose numbers have two digits.
func eachNamed(n int, format string) string {
	return strings.ReplaceAll(each(n, format), "000", "")
}
