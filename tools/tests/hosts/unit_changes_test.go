package hosts

import (
	"strings"
	"testing"
)

// TestChangedUnits changes what units are made of, and checks what happens to the units.
func TestChangedUnits(t *testing.T) {
	t.Parallel()
	m := boot(t)

	t.Run("a socket whose service runs", func(t *testing.T) {
		m := m.in(t)
		declare := func(listen string) {
			m.resources(`
				- {type: file, path: /etc/systemd/system/k.service, content: "[Service]\nExecStart=/bin/sleep infinity\n"}
				- {type: file, path: /etc/systemd/system/k.socket, content: "[Socket]\nListenStream=` + listen + `\n[Install]\nWantedBy=sockets.target\n"}
				- {type: systemd_unit, name: k.socket, state: started, enabled: true}
			`)
		}
		declare("/run/k1.sock")
		m.converge()
		m.Shell("systemctl start k.service")
		process := m.property("k.service", "MainPID")
		declare("/run/k2.sock")
		if o := m.check(); !strings.Contains(o.find("systemd_unit:k.socket").Note, "service runs") {
			t.Errorf("check does not say that the service is restarted: %s", o)
		}
		m.converge()
		m.Shell("test -S /run/k2.sock")
		if m.active("k.service") != "active" || m.property("k.service", "MainPID") == process {
			t.Errorf("k.service is %s", m.active("k.service"))
		}

		// Both are declared, the service first.
		m.Shell("systemctl stop k.service k.socket")
		for _, listen := range []string{"/run/k3.sock", "/run/k4.sock"} {
			m.resources(`
				- {type: file, path: /etc/systemd/system/k.socket, content: "[Socket]\nListenStream=` + listen + `\n[Install]\nWantedBy=sockets.target\n"}
				- {type: systemd_unit, name: k.service, state: started}
				- {type: systemd_unit, name: k.socket, state: started}
			`)
			m.converge()
		}

		declare("/run/k4.sock")
		m.Shell("systemctl stop k.service k.socket; systemctl start k.service")
		const remedy = "run sh -c 'systemctl stop k.service && systemctl start k.socket'"
		o := m.apply()
		if o.code != 1 || !strings.Contains(o.String(), remedy) {
			t.Errorf("a stopped socket whose service runs: %s", o)
		}
	})

	t.Run("two sockets of one service that others need", func(t *testing.T) {
		m := m.in(t)
		m.unit("two.service", "[Service]\nType=notify\nNotifyAccess=all\nExecStart=/bin/sh -c 'echo x >>/srv/two; sleep 0.5; systemd-notify --ready; exec sleep infinity'\n")
		m.unit("app.service", "[Unit]\nRequires=two.service\nAfter=two.service\n"+sleeper)
		m.unit("part.timer", "[Unit]\nPartOf=two.service\n[Timer]\nOnCalendar=yearly\nUnit=app.service\n")
		for _, listen := range []string{"1", "2"} {
			m.resources(`
				- {type: file, path: /etc/systemd/system/two.socket, content: "[Socket]\nListenStream=/run/two` + listen + `\n"}
				- {type: file, path: /etc/systemd/system/two-ro.socket, content: "[Socket]\nListenStream=/run/two-ro` + listen + `\nService=two.service\n"}
				- {type: systemd_unit, name: two.socket, state: started}
				- {type: systemd_unit, name: two-ro.socket, state: started}
			`)
			m.converge()
			m.Shell("test -S /run/two" + listen + " && test -S /run/two-ro" + listen)
			if listen == "1" {
				m.Shell("systemctl start app.service part.timer")
			}
		}
		for _, unit := range []string{"two.service", "app.service", "part.timer"} {
			m.awaitState(unit, "active")
		}
		if starts := m.Shell("wc -l </srv/two"); starts != "2" {
			t.Errorf("two.service was started %s times, want once and one restart", starts)
		}
	})

	t.Run("drop-ins that go with their directory", func(t *testing.T) {
		m := m.in(t)
		m.unit("z.service", sleeper)
		for _, gone := range []string{"only_declared: true", "state: absent, force: true"} {
			m.Shell("mkdir -p /etc/systemd/system/z.service.d")
			m.unit("z.service.d/a.conf", "[Service]\nEnvironment=OLD=1\n")
			m.Shell("systemctl restart z.service")
			m.resources(`
				- {type: directory, path: /etc/systemd/system/z.service.d, ` + gone + `}
				- {type: systemd_unit, name: z.service, state: started}
			`)
			if it := m.check().find("systemd_unit:z.service"); it.Action.Params["restart"] != true {
				t.Errorf("%s: the plan does not show the restart: %+v", gone, it)
			}
			if o := m.converge(); len(o.reports) != 2 || len(o.reports[0].Items) != 2 {
				t.Errorf("%s: %s", gone, o)
			}
			if env := m.Shell("tr '\\0' '\\n' </proc/$(systemctl show -P MainPID z.service)/environ"); strings.Contains(env, "OLD") {
				t.Errorf("%s: the service runs with\n%s", gone, env)
			}
		}
	})

	t.Run("a socket with a service for each connection", func(t *testing.T) {
		m := m.in(t)
		m.unit("each@.service", "[Service]\nStandardInput=socket\nExecStart=/bin/cat\n")
		m.unit("each.socket", "[Socket]\nListenStream=/run/each.sock\nAccept=yes\n")
		declare := func(text string) {
			m.resources(`
				- {type: file, path: /etc/each.conf, content: "` + text + `"}
				- {type: systemd_unit, name: each.socket, state: started, restart_on: ["file:/etc/each.conf"]}
			`)
		}
		declare("one")
		m.converge()
		m.Shell(`perl -MIO::Socket::UNIX -e '$s = IO::Socket::UNIX->new(Peer => "/run/each.sock") or die; sleep 1000' >/dev/null 2>&1 & echo $! >/run/client`)
		connection := func() string { return m.Shell("systemctl show -P MainPID -P ActiveState 'each@*'") }
		m.await("systemctl show -P ActiveState 'each@*' | grep -x active")
		before := connection()
		declare("two")
		m.converge()
		if now := connection(); now != before || !strings.Contains(now, "active") {
			t.Errorf("the service of a connection was %q and is %q", before, now)
		}
		m.Shell("kill $(cat /run/client)")
	})

	t.Run("a repaired service that was started too often", func(t *testing.T) {
		m := m.in(t)
		m.unit("h2.service", "[Unit]\nStartLimitIntervalSec=1h\n[Service]\nExecStart=/bin/sh -c 'grep -q ok /etc/h2.conf && exec sleep infinity'\nRestart=on-failure\nRestartSec=10ms\n")
		declare := func(text string) {
			m.resources(`
				- {type: file, path: /etc/h2.conf, content: "` + text + `\n"}
				- {type: systemd_unit, name: h2.service, state: started, restart_on: ["file:/etc/h2.conf"]}
			`)
		}
		declare("typo")
		m.apply()
		m.awaitState("h2.service", "failed")
		if o := m.apply(); o.code != 1 || !strings.Contains(o.String(), "started too often") {
			t.Errorf("the report does not name the start limit: %s", o)
		}
		declare("ok")
		m.converge()
		declare("ok, but another one") // one start is all that is left
		m.Shell("sed -i '/Interval/aStartLimitBurst=1' /etc/systemd/system/h2.service")
		m.converge()
		declare("ok again")
		m.converge()

		m.unit("h3.service", "[Service]\nEnvironmentFile=/etc/h3.env\nExecStart=/bin/sh -c 'test $H = ok && exec sleep infinity'\nRestart=on-failure\nRestartSec=10ms\n")
		for _, text := range []string{"typo", "ok"} {
			m.resources(`
				- {type: env, path: /etc/h3.env, vars: {H: ` + text + `}}
				- {type: systemd_unit, name: h3.service, state: started}
			`)
			if text == "typo" {
				m.apply()
				m.awaitState("h3.service", "failed")
			}
		}
		m.converge()
	})

	t.Run("a repaired service that its socket started too often", func(t *testing.T) {
		m := m.in(t)
		m.unit("h4.service", "[Unit]\nStartLimitIntervalSec=1h\n[Service]\nEnvironmentFile=/etc/h4.env\nExecStart=/bin/sh -c 'exec $H'\n")
		m.unit("h4.socket", "[Socket]\nListenStream=/run/h4\n")
		for _, c := range [][2]string{{"false", "failed"}, {"sleep infinity", "active"}} {
			m.resources(`
				- {type: env, path: /etc/h4.env, vars: {H: "` + c[0] + `"}}
				- {type: systemd_unit, name: h4.socket, state: started}
			`)
			m.converge()
			m.Shell(`perl -MIO::Socket::UNIX -e 'IO::Socket::UNIX->new(Peer => "/run/h4")'`)
			m.awaitState("h4.socket", c[1])
		}
		m.awaitState("h4.service", "active")
	})

	t.Run("a changed WantedBy", func(t *testing.T) {
		m := m.in(t)
		declare := func(target string) {
			m.resources(`
				- {type: file, path: /etc/systemd/system/w.service, content: "[Service]\nExecStart=/bin/sleep infinity\n[Install]\nWantedBy=` + target + `\n"}
				- {type: systemd_unit, name: w.service, enabled: true}
			`)
		}
		declare("multi-user.target")
		m.converge()
		declare("graphical.target")
		m.converge()
		if got := m.Shell("cd /etc/systemd/system; ls -d *.wants/w.service"); got != "graphical.target.wants/w.service" {
			t.Errorf("links: %s", got)
		}

		// systemctl disable would take away the unit itself, since only a link makes it known to systemd.
		m.Shell("mkdir -p /srv/linked")
		for _, target := range []string{"multi-user.target", "graphical.target"} {
			m.Write("/srv/linked/l.service", "[Service]\nExecStart=/bin/sleep infinity\n[Install]\nWantedBy="+target+"\n")
			m.Shell("test -e /etc/systemd/system/l.service || systemctl enable -q /srv/linked/l.service; systemctl daemon-reload")
			m.resources("- {type: systemd_unit, name: l.service, enabled: true}")
			m.converge()
			m.Shell("test -L /etc/systemd/system/" + target + ".wants/l.service")
		}
	})

	t.Run("enabled units that only look as if they lacked links", func(t *testing.T) {
		m := m.in(t)
		const installed = "[Service]\nExecStart=/bin/sleep infinity\n[Install]\nWantedBy=multi-user.target\n"
		m.Write("/usr/local/lib/systemd/system/moved.service", installed)
		m.unit("pre-fix.service", installed)
		m.Shell(`systemctl enable -q moved.service pre-fix.service
			mv /usr/local/lib/systemd/system/moved.service /etc/systemd/system
			mkdir /etc/systemd/system/pre-.service.d /etc/systemd/system/service.d
			printf '[Install]\nWantedBy=graphical.target\n' | tee /etc/systemd/system/pre-.service.d/i.conf >/etc/systemd/system/service.d/i.conf
			systemctl daemon-reload`)
		if got := m.property("moved.service", "WantedBy"); got != "multi-user.target" {
			t.Errorf("systemd does not follow the link of moved.service: %q", got)
		}
		m.resources(`
			- {type: file, path: /etc/systemd/system/pre-.service.d/i.conf, mode: "0644"}
			- {type: file, path: /etc/systemd/system/service.d/i.conf, mode: "0644"}
			- {type: systemd_unit, name: moved.service, enabled: true}
			- {type: systemd_unit, name: pre-fix.service, enabled: true}
		`)
		if o := m.check(); o.code != 0 || o.drifted() != "" {
			t.Errorf("check: %s", o)
		}
		m.Shell("rm -r /etc/systemd/system/pre-.service.d /etc/systemd/system/service.d; systemctl daemon-reload")
	})

	t.Run("units that packages have enabled", func(t *testing.T) {
		m := m.in(t)
		// This hides the drop-ins with which the harness keeps Debian's timers from firing.
		m.Shell("for dir in /run/systemd/system/*.timer.d; do mount -t tmpfs none $dir; done; systemctl daemon-reload")
		defer m.Shell("umount /run/systemd/system/*.timer.d; systemctl daemon-reload")
		m.resources(m.Shell(`systemctl list-unit-files --state=enabled --no-legend --no-pager | awk '$1 !~ /@[.]/ {print "- {type: systemd_unit, enabled: true, name: " $1 "}"}'`))
		if o := m.check(); o.code != 0 || o.drifted() != "" {
			t.Errorf("check: %s", o)
		}
	})

	t.Run("a mount", func(t *testing.T) {
		m := m.in(t)
		declare := func(what, size string) {
			m.resources(`
				- {type: file, path: /etc/systemd/system/srv-m.mount, content: "[Mount]\nWhat=` + what + `\nWhere=/srv/m\nType=tmpfs\nOptions=size=` + size + `\n"}
				- {type: systemd_unit, name: srv-m.mount, state: started}
			`)
		}
		declare("one", "1m")
		m.converge()
		m.Shell("touch /srv/m/precious")
		declare("one", "3m")
		m.converge()
		if got := m.Shell("ls /srv/m; df --output=size /srv/m | tail -n1 | tr -d ' '"); got != "precious\n3072" {
			t.Errorf("after a change of the size: %s", got)
		}
		m.Shell("cd /srv/m; sleep 1000 >/dev/null 2>&1 & echo $! >/run/busy; mkdir /etc/systemd/system/srv-m.mount.d; printf '[Mount]\nOptions=size=4m\n' >/etc/systemd/system/srv-m.mount.d/size.conf")
		m.convergeWithDropIn("srv-m.mount")
		m.Shell("rm -r /etc/systemd/system/srv-m.mount.d")
		m.converge()
		if got := m.Shell("ls /srv/m; df --output=size /srv/m | tail -n1 | tr -d ' '; kill $(cat /run/busy)"); got != "precious\n3072" {
			t.Errorf("after a drop-in that is gone: %s", got)
		}
		declare("two", "3m")
		m.converge()
		if got := m.Shell("ls /srv/m; findmnt -no SOURCE /srv/m"); got != "two" {
			t.Errorf("after a change of what is mounted: %s", got)
		}
	})

	t.Run("a bind mount", func(t *testing.T) {
		m := m.in(t)
		m.Shell("mkdir /srv/from /srv/other; touch /srv/from/one /srv/other/two")
		declare := func(from, options string) {
			m.resources(`
				- {type: file, path: /etc/systemd/system/srv-to.mount, content: "[Mount]\nWhat=` + from + `\nWhere=/srv/to\nType=none\nOptions=` + options + `\n"}
				- {type: systemd_unit, name: srv-to.mount, state: started}
			`)
		}
		declare("/srv/from", "bind")
		m.converge()
		m.Shell("cd /srv/to; sleep 1000 >/dev/null 2>&1 & echo $! >/run/busy")
		declare("/srv/from", "bind,ro")
		m.converge()
		if got := m.Shell("ls /srv/to; findmnt -no OPTIONS /srv/to | cut -c-2; kill $(cat /run/busy)"); got != "one\nro" {
			t.Errorf("after a change of the options: %s", got)
		}
		declare("/srv/other", "bind,ro")
		m.converge()
		if got := m.Shell("ls /srv/to; touch /srv/other/three"); got != "two" {
			t.Errorf("after a change of the folder: %s", got)
		}
	})

	t.Run("systemctl set-property", func(t *testing.T) {
		m := m.in(t)
		m.unit("s.service", sleeper)
		m.resources("- {type: systemd_unit, name: s.service, state: started}")
		m.converge()
		process := m.property("s.service", "MainPID")
		m.Shell("systemctl set-property s.service MemoryMax=1G")
		if o := m.check(); o.code != 0 {
			t.Errorf("check: %s", o)
		}
		m.Shell("systemctl set-property --runtime s.service CPUWeight=50") // after this, systemd asks for a daemon-reload
		m.convergeWithDropIn("s.service")
		if m.property("s.service", "MainPID") != process {
			t.Error("s.service was restarted")
		}
	})

	t.Run("units that systemd generates", func(t *testing.T) {
		m := m.in(t)
		m.resources(`
			- {type: line, path: /etc/fstab, key: mnt, line: "tmpfs /srv/mnt tmpfs size=1m 0 0"}
			- {type: systemd_unit, name: srv-mnt.mount, state: started}
			- {type: line, path: /etc/fstab, key: later, line: "# written after the mount"}
			- type: file
			  path: /etc/init.d/old
			  mode: "0755"
			  content: |
			    #!/bin/sh
			    ### BEGIN INIT INFO
			    # Provides: old
			    # Required-Start:
			    # Required-Stop:
			    # Default-Start: 2 3 4 5
			    # Default-Stop: 0 1 6
			    ### END INIT INFO
			    case $1 in start) sleep 1000 & ;; esac
			- {type: systemd_unit, name: old.service, state: started}
		`)
		m.converge()
		m.Shell("mountpoint /srv/mnt; touch /srv/mnt/precious")
		m.resources(`
			- {type: line, path: /etc/fstab, key: mnt, match: ' /srv/mnt ', line: "tmpfs /srv/mnt tmpfs size=3m 0 0"}
			- {type: systemd_unit, name: srv-mnt.mount, state: started}
		`)
		if o := m.gyrum("apply", "--confirm-plan", m.check().last().PlanHash); o.code != 0 {
			t.Errorf("the approved plan did not have the mount: %s", o)
		}
		m.converge()
		if got := m.Shell("ls /srv/mnt; df --output=size /srv/mnt | tail -n1 | tr -d ' '"); got != "precious\n3072" {
			t.Errorf("after a change of the size in /etc/fstab: %s", got)
		}

		m.resources(`
			- {type: command, id: "command:fstab", run: "mkdir /srv/c && echo tmpfs /srv/c tmpfs size=1m 0 0 >>/etc/fstab", creates: /srv/c}
			- {type: systemd_unit, name: srv-c.mount, state: started}
		`)
		m.converge()
	})

	t.Run("a mask in the place of the unit's own file", func(t *testing.T) {
		m := m.in(t)
		m.unit("own.service", sleeper)
		m.Shell("systemctl start own")
		m.resources("- {type: systemd_unit, name: own.service, state: stopped, masked: true}")
		if o := m.check(); o.code != 1 || !strings.Contains(o.String(), "cannot be masked") {
			t.Errorf("check: %s", o)
		}
		m.apply()
		if got := m.active("own.service"); got != "active" {
			t.Errorf("own.service is %s", got)
		}
		m.Shell("mkdir /srv/own; mv /etc/systemd/system/own.service /srv/own; systemctl enable -q --now /srv/own/own.service")
		if o := m.check(); o.code != 1 || !strings.Contains(o.String(), "cannot be masked") {
			t.Errorf("check of a linked unit: %s", o)
		}
		m.Shell("systemctl disable -q own.service")
		m.converge()
	})

	t.Run("an install section in a drop-in", func(t *testing.T) {
		m := m.in(t)
		m.unit("i.service", "[Service]\nExecStart=/bin/sleep infinity\n")
		m.Shell("mkdir /etc/systemd/system/i.service.d")
		m.resources(`
			- {type: systemd_unit, name: i.service, enabled: true}
			- {type: file, path: /etc/systemd/system/i.service.d/install.conf, content: "[Install]\nWantedBy=multi-user.target\n"}
		`)
		m.converge()
	})

	t.Run("a slice in which a service runs", func(t *testing.T) {
		m := m.in(t)
		m.unit("inside.service", "[Service]\nSlice=limit.slice\nExecStart=/bin/sleep infinity\n")
		m.Shell("mkdir -p /etc/systemd/system/system.slice.d; systemctl start inside.service")
		process := m.property("inside.service", "MainPID")
		for _, size := range []string{"1", "2"} {
			m.resources(`
				- {type: file, path: /etc/systemd/system/limit.slice, content: "[Slice]\nMemoryMax=` + size + `G\n"}
				- {type: systemd_unit, name: limit.slice, state: started}
				- {type: file, path: /etc/systemd/system/system.slice.d/x.conf, content: "[Slice]\nTasksMax=2` + size + `000\n"}
				- {type: systemd_unit, name: system.slice, state: started}
			`)
			m.converge()
		}
		if got := m.property("limit.slice", "MemoryMax"); got != "2147483648" || m.property("inside.service", "MainPID") != process {
			t.Errorf("the limit is %s, and the service runs as %s, before as %s", got, m.property("inside.service", "MainPID"), process)
		}
	})

	t.Run("a timer before the file of its service", func(t *testing.T) {
		m := m.in(t)
		m.resources(`
			- {type: file, path: /etc/systemd/system/early.timer, content: "[Timer]\nOnCalendar=yearly\n[Install]\nWantedBy=timers.target\n"}
			- {type: systemd_unit, name: early.timer, state: started, enabled: true}
			- {type: file, path: /etc/systemd/system/early.service, content: "[Service]\nType=oneshot\nExecStart=/bin/true\n"}
		`)
		m.converge()
		m.unit("alone.timer", "[Timer]\nOnCalendar=yearly\n")
		m.resources("- {type: systemd_unit, name: alone.timer, state: started}")
		if o := m.apply(); o.code != 1 || !strings.Contains(o.String(), "alone.service, which it starts, is not-found") {
			t.Errorf("a timer without a service: %s", o)
		}
	})

	t.Run("a service and one that it requires", func(t *testing.T) {
		m := m.in(t)
		const start = "[Service]\nExecStart=/bin/sh -c 'echo %N >>/srv/starts; exec sleep infinity'\n"
		m.unit("low.service", start)
		m.unit("high.service", "[Unit]\nRequires=low.service\nAfter=low.service\n"+start)
		for _, text := range []string{"one", "two", "three"} {
			m.resources(`
				- {type: file, path: /etc/shared, content: ` + text + `}
				- {type: systemd_unit, name: low.service, state: started, restart_on: ["file:/etc/shared"]}
				- {type: systemd_unit, name: high.service, state: started, restart_on: ["file:/etc/shared"]}
			`)
			m.converge()
			if got := m.Shell("sort /srv/starts; rm /srv/starts"); got != "high\nlow" {
				t.Errorf("started with %s: %q", text, got)
			}
		}
	})

	t.Run("a new alias", func(t *testing.T) {
		m := m.in(t)
		for _, alias := range []string{"nick.service", "nick.service nack.service"} {
			m.resources(`
				- {type: file, path: /etc/systemd/system/named.service, content: "[Service]\nExecStart=/bin/sleep infinity\n[Install]\nWantedBy=multi-user.target\nAlias=` + alias + `\n"}
				- {type: systemd_unit, name: named.service, enabled: true}
			`)
			m.converge()
		}
		m.Shell("test -L /etc/systemd/system/nack.service")
		m.Shell("systemctl start named.service")
		m.resources("- {type: systemd_unit, name: nick.service, masked: true, state: stopped}")
		if o := m.apply(); o.code != 1 || m.active("named.service") != "active" || !strings.Contains(o.String(), "is an alias of named.service") {
			t.Errorf("a mask of an alias: %s", o)
		}
		m.resources("- {type: systemd_unit, name: ctrl-alt-del.target, masked: true}") // an alias too, but its link is a package's
		m.converge()
		m.unit("many@.service", sleeper+"Alias=few@.service\n") // systemctl makes a link few@x.service of it
		m.resources("- {type: systemd_unit, name: many@x.service, enabled: true}")
		m.converge()
	})

	t.Run("a new alias that another unit mentions", func(t *testing.T) { addMentionedAliases(m.in(t)) })

	t.Run("files that a link or a directory brings", func(t *testing.T) {
		m := m.in(t)
		m.Shell("mkdir /opt/own")
		m.unit("folder.service", sleeper)
		declare := func(text string) {
			m.put("host-roles/t/files/conf/sub/a.conf", text)
			m.resources(`
				- {type: file, path: /opt/own/linked.service, content: "[Service]\nEnvironment=A=` + text + `\nExecStart=/bin/sleep infinity\n"}
				- {type: symlink, path: /etc/systemd/system/linked.service, target: /opt/own/linked.service}
				- {type: systemd_unit, name: linked.service, state: started}
				- {type: directory, path: /etc/folder, source: conf}
				- {type: systemd_unit, name: folder.service, state: started, restart_on: ["directory:/etc/folder"]}
			`)
		}
		declare("one")
		m.converge()
		declare("two")
		if o := m.check(); o.drifted() != "write file:/opt/own/linked.service, start systemd_unit:linked.service, write file:/etc/folder/sub/a.conf, start systemd_unit:folder.service" {
			t.Errorf("check: %s", o)
		}
		m.converge()
		if got := m.property("linked.service", "Environment"); got != "A=two" {
			t.Errorf("linked.service runs with %s", got)
		}
	})
}
