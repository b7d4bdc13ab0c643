package discover

import "testing"

func TestAPathThatAUnitHidesIsNoInput(t *testing.T) {
	const dropIn = "/etc/systemd/system/broker.service.d/hard.conf"
	const paths = "=/etc/nginx/sites-enabled \\\n  -/etc/vault /etc/key.conf /srv/private\n"
	for _, setting := range denials {
		t.Run(setting, func(t *testing.T) {
			h := withUnits(machine(t, withPackages(map[string]string{
				"/usr/sbin/nginx":                  "",
				"/var/lib/dpkg/info/nginx.list":    nginxFiles,
				"/var/lib/dpkg/info/broker.list":   "/lib/systemd/system/broker.service\n",
				"/etc/systemd/system/jail.service": serviceWith("ExecStart=/bin/date\n" + setting + paths),
				dropIn:                             "[Service]\nReadOnlyPaths=/etc/read.conf\n" + setting + paths,
				"/etc/vault/a.conf":                "a\n",
				"/etc/key.conf":                    "b\n",
				"/etc/read.conf":                   "c\n",
				"/srv/private/data":                "d\n",
			}, "nginx", "broker")),
				"broker.service FragmentPath=/lib/systemd/system/broker.service DropInPaths="+dropIn,
				"jail.service FragmentPath=/etc/systemd/system/jail.service")
			expectReaders(t, h, map[string]string{
				"/etc/nginx/sites-enabled/www": "nginx", "/etc/vault/a.conf": "",
				"/etc/key.conf": "", "/etc/read.conf": "broker",
			})

			s := readMachine(t, h).Survey(Declared{})
			expectParts(t, described(s), "path: /srv/private}", "path: /etc/vault}", "!"+roleShared)
			expectParts(t, string(roleNamed(t, s, roleSystem).YAML()), "path: /etc/vault/a.conf", "path: /etc/key.conf")
		})
	}
}
