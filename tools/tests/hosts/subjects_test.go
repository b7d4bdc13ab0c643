package hosts

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/internal/util/poll"
	"gyrum.ai/tools/tests/realhost"
)

// subject is a service with one numeric setting. Its scripts run on the host and do not involve gyrum.
type subject struct {
	name string
	// path has the setting, in the form of format. If optional is set, the value 0 stands for a missing file.
	path, format string
	optional     bool
	// consumer is the ID of the resource that reacts to the file, and fields the rest of its declaration.
	consumer, fields string
	// load makes the service use the file, without a restart if it can. ask prints the value in effect.
	load, ask string
}

const (
	keyFile  = "/home/ann/.ssh/authorized_keys"
	keyCount = 2
)

var subjects = []subject{
	{
		name: "nft", path: "/etc/nftables.conf", format: "flush ruleset\ntable inet t {\n chain c {\n  tcp dport %d drop\n }\n}\n",
		consumer: "systemd_unit:nftables.service", fields: `restart_on: ["file:/etc/nftables.conf"]`,
		load: "nft -f /etc/nftables.conf", ask: `nft -n list ruleset | sed -n 's/.*dport \([0-9]*\) drop/\1/p'`,
	},
	{
		name: "nginx", path: "/etc/nginx/conf.d/value.conf", format: "server { listen 8080; return 200 %d; }\n", optional: true,
		consumer: "systemd_unit:nginx.service", fields: `reload_on: ["file:/etc/nginx/**"]`,
		load: "nginx -s reload", ask: `bash -c 'exec 3<>/dev/tcp/127.0.0.1/8080 && printf "GET / HTTP/1.0\r\n\r\n" >&3 && tail -n1 <&3' || echo 0`,
	},
	{
		name: "environment", path: "/etc/environment-value", format: "VALUE=%d\n", optional: true, consumer: "systemd_unit:environment.service",
		load: "systemctl reload environment", ask: "cat /run/environment.service",
	},
	{
		name: "drop-in", path: "/etc/systemd/system/dropin.service.d/value.conf", format: "[Service]\nEnvironment=VALUE=%d\n", optional: true,
		consumer: "systemd_unit:dropin.service", load: "systemctl daemon-reload; systemctl reload dropin", ask: "cat /run/dropin.service",
	},
	{
		name: "command", path: "/etc/table", format: "%d\n",
		consumer: "command:compile", fields: `run: "cp /etc/table /srv/table.db", run_on: ["file:/etc/table"]`,
		load: "cp /etc/table /srv/table.db", ask: "cat /srv/table.db",
	},
	{
		name: "ssh", path: keyFile, load: reloadSSHD,
		ask: `for key in /srv/key?; do ssh -q -o BatchMode=yes -o StrictHostKeyChecking=no -o KexAlgorithms=curve25519-sha256 -i $key ann@127.0.0.1 echo ${key#/srv/key}; done`,
	},
}

// recorder is a oneshot unit that writes $VALUE to /run/NAME when it starts or reloads.
const recorder = "[Unit]\nStartLimitIntervalSec=0\n[Service]\nType=oneshot\nRemainAfterExit=yes\nEnvironment=VALUE=0\n" +
	"ExecStart=/bin/sh -c 'echo $$VALUE >/run/%n'\nExecReload=/bin/sh -c 'echo $$VALUE >/run/%n'\n"

// server is a host on which all subjects run.
type server struct {
	*managed
	publicKeys []string
}

func bootServer(t *testing.T) server {
	m := bootDebian(t, "t", realhost.Bind{Outside: t.TempDir(), Inside: "/c"}, ownCache(t))
	m.put("hosts/t.yaml", "name: t\nroles: [t]\n")
	m.Write("/etc/systemd/system/environment.service", recorder+"EnvironmentFile=-/etc/environment-value\n")
	m.Write("/etc/systemd/system/dropin.service", recorder)
	m.Write("/etc/ssh/sshd_config.d/test.conf", "UsePAM no\n") // a login session costs more than an apply
	m.Shell(`DEBIAN_FRONTEND=noninteractive apt-get -qq --no-install-recommends install nginx nftables openssh-server
		useradd -m -p '*' ann; install -d -m 700 -o ann -g ann /home/ann/.ssh; mkdir /etc/systemd/system/dropin.service.d
		systemctl daemon-reload; systemctl restart ssh nginx`)
	s := server{managed: m}
	for i := range keyCount {
		s.publicKeys = append(s.publicKeys, m.Shell(fmt.Sprintf("ssh-keygen -q -t ed25519 -N '' -C test -f /srv/key%d; cat /srv/key%[1]d.pub", i)))
	}
	return s
}

// declare writes a manifest with one value for each subject.
func (h server) declare(values []int) {
	var files, consumers strings.Builder
	for i, s := range subjects {
		switch {
		case s.path == keyFile:
			for k, key := range h.publicKeys {
				state := map[bool]string{true: "present", false: "absent"}[k == values[i]%keyCount]
				fmt.Fprintf(&files, "- {type: ssh_key, user: ann, name: key%d, key: %q, state: %s}\n", k, key, state)
			}
		case values[i] == 0:
			fmt.Fprintf(&files, "- {type: file, path: %s, state: absent}\n", s.path)
		default:
			fmt.Fprintf(&files, "- {type: file, path: %s, content: %q}\n", s.path, fmt.Sprintf(s.format, values[i]))
		}
		if unit, ok := strings.CutPrefix(s.consumer, "systemd_unit:"); ok {
			fmt.Fprintf(&consumers, "- {type: systemd_unit, name: %s, state: started, %s}\n", unit, s.fields)
		} else if s.consumer != "" {
			fmt.Fprintf(&consumers, "- {type: command, id: %q, %s}\n", s.consumer, s.fields)
		}
	}
	h.resources(files.String() + consumers.String())
}

// edit changes a subject's file as an administrator would.
func (h server) edit(s subject, value int) {
	if s.path == keyFile {
		h.Shell(fmt.Sprintf("cat /srv/key%d.pub >>%s; chown ann:ann %[2]s", value%keyCount, keyFile))
		return
	}
	h.Write(s.path, fmt.Sprintf(s.format, value))
}

// uses returns an error unless the service itself has the value. It waits, because nginx reloads asynchronously.
func (h server) uses(s subject, value int) error {
	if s.path == keyFile {
		value %= keyCount
	}
	got, want := "", fmt.Sprint(value)
	if !poll.Until(func() bool { got = strings.TrimSpace(h.Try(s.ask).Stdout); return got == want || s.name != "nginx" }) || got != want {
		return fmt.Errorf("%s uses %q, want %d", s.name, got, value)
	}
	return nil
}
