package loginpath

import (
	"os/exec"
	"testing"
)

func TestUfwIsLoadedAgainIfItsRulesMayHaveChanged(t *testing.T) {
	const installed = `mkdir -p etc/ufw etc/default etc/alternatives etc/systemd/system run/systemd/system srv
		touch etc/ufw/user.rules etc/ufw/before.init etc/default/ufw srv/rules
		ln -s ../../srv/rules etc/ufw/after.rules`
	// A file's times have the resolution of the kernel's tick.
	const nextTick = `touch then; until touch now; test now -nt then; do :; done`
	ufw := []string{"ufw.service"}

	for _, c := range []struct {
		before, change string
		loaders        []string
		isSame         bool
	}{
		{change: "touch etc/motd", loaders: ufw, isSame: true},
		{change: "echo a >etc/ufw/user.rules", loaders: ufw},
		{change: "rm etc/ufw/user.rules", loaders: ufw},
		{change: "echo a >srv/rules", loaders: ufw},
		{change: "echo a >etc/default/ufw", loaders: ufw},
		{change: "ln -s a etc/alternatives/iptables", loaders: ufw},
		{before: "chmod +x etc/ufw/before.init", loaders: ufw},
		{before: "mkdir run/systemd/system/ufw.service.d", loaders: ufw},
		{before: "touch etc/systemd/system/ufw.service", loaders: ufw},
		{loaders: []string{"firewall.service", "ufw.service"}},
	} {
		root := t.TempDir()
		stampAfter := func(script string) string {
			cmd := exec.Command("bash", "-ec", script)
			cmd.Dir = root
			if out, err := cmd.CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			return ufwStamp(root, c.loaders)
		}

		before := stampAfter(installed + "\n" + c.before + "\n" + nextTick)
		after := stampAfter(c.change)
		if isSame := after != "" && after == before; isSame != c.isSame {
			t.Errorf("%+v: the stamp was\n%s\nand is\n%s", c, before, after)
		}
	}
}
