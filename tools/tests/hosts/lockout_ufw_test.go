package hosts

import "testing"

// gyrum loads ufw's rules a second time only if they may have changed. That needs a host on which
// ufw is the only firewall.
func TestAChangeOfUfwsSavedRulesIsTestedForTheNextBoot(t *testing.T) {
	t.Parallel()
	bootOutside(t).runCase(lockoutCase{name: "a command closes the port", run: func(o outside) {
		o.Shell("ufw allow 22/tcp; ufw --force enable; systemctl enable -q ufw")
		o.applies(0, "- {type: file, path: /etc/unrelated, content: a}")

		const closes = "sed -i s/ACCEPT$/DROP/ /etc/ufw/user.rules; touch /etc/closed"
		o.applies(1, `- {type: command, id: "command:edit", run: "`+closes+`", creates: /etc/closed}`,
			"the firewall rules of ufw.service drop connections from 192.0.2.2 to port 22")
	}})
}
