package hosts

import (
	"fmt"
	"strings"
)

// addMentionedAliases gives running services aliases that systemd knows as missing units. A plain daemon-reload then loses the state of
// each service with a probability of one half, so there are many of them.
func addMentionedAliases(m *managed) {
	const service = "[Service]\nExecStart=/bin/sleep infinity\n"
	const enable = "- {type: systemd_unit, name: %s, enabled: true}\n"
	var units, aliases []string
	var enabling, linking string
	for i := range 8 {
		plain, instance, linked := fmt.Sprintf("plain%d.service", i), fmt.Sprintf("instance@%d.service", i), fmt.Sprintf("linked%d.service", i)
		m.Write("/etc/systemd/system/"+plain, service+"[Install]\nAlias=aka-"+plain+"\n")
		m.Write("/etc/systemd/system/"+linked, service)
		enabling += fmt.Sprintf(enable, plain) + fmt.Sprintf(enable, instance)
		linking += fmt.Sprintf("- {type: symlink, path: /etc/systemd/system/aka-%s, target: %[1]s}\n", linked)
		units = append(units, plain, instance, linked)
		aliases = append(aliases, "aka-"+plain, "aka-"+instance, "aka-"+linked)
	}
	m.Write("/etc/systemd/system/instance@.service", service+"[Install]\nWantedBy=multi-user.target\nAlias=aka-instance@.service\n")
	m.unit("mentions.service", "[Unit]\nBefore="+strings.Join(aliases, " ")+"\n"+service)
	m.Shell("systemctl start mentions.service " + strings.Join(units, " "))
	const show = "systemctl show -p Id,ActiveState,MainPID "
	before := m.Shell(show + strings.Join(units, " "))

	for _, resources := range []string{enabling, linking} {
		m.resources(resources)
		m.converge()
		m.Shell("systemctl daemon-reload")
		m.prints(show+strings.Join(units, " "), before)
	}
	m.prints(show+strings.Join(aliases, " "), before)
	m.prints("find /run/systemd/system.control -name 'aka-*' -o -name 'gyrum-*'; systemctl list-units --all --no-legend 'gyrum-placeholder*'", "")
	m.Shell("systemctl disable --quiet --now mentions.service " + strings.Join(units, " "))
}
