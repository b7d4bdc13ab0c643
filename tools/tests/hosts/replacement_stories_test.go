package hosts

import (
	"fmt"
	"strings"

	"gyrum.ai/tools/tests/realhost"
)

// This file has the stories of TestAReplacementKeepsTheSiteAndOneWorker.

const (
	storyTypo    = "- {type: file, path: /etc/nginx/conf.d/typo.conf, content: typo}\n"
	storyFailure = "- {type: command, id: 'command:fail', run: 'false', creates: /srv/never}\n"
	storyNginx   = "- {type: systemd_unit, name: nginx.service, state: started, reload_on: ['file:/etc/nginx/**']}\n"
	storyJob     = "\nType=oneshot\nRemainAfterExit=yes\nRestart=no"
	onlyBlueBoot = "systemctl is-enabled s-blue; test $(systemctl is-enabled s-green) = disabled"
)

var (
	storyBlue = storyUnit("blue", "backend blue 9001")
	blueSite  = storyBlue + storySite(9001)
	oldWorker = storyUnit("old", "worker old")
	newWorker = storyUnit("new", "worker new")
	seedJob   = storyUnit("seed", "sh -c 'echo seed >>/run/events'"+storyJob)
)

func storyFile(path, content string) string {
	return fmt.Sprintf("- {type: file, path: %s, content: %q}\n", path, content)
}

// storyUnit declares a service. Further lines of its file may follow the command.
func storyUnit(name, command string, fields ...string) string {
	text := "[Install]\nWantedBy=multi-user.target\n[Service]\nRestart=always\nExecStart=" + command + "\n"
	fields = append(fields, "state: started", "enabled: true")
	return storyFile("/etc/systemd/system/s-"+name+".service", text) +
		"- {type: systemd_unit, name: s-" + name + ".service, " + strings.Join(fields, ", ") + "}\n"
}

func storyProbe(port int, path string) string {
	return fmt.Sprintf("health: {http: 'http://127.0.0.1:%d/%s', timeout: 4s}", port, path)
}

func storySite(port int) string { return storySiteAt(fmt.Sprint("127.0.0.1:", port)) }

func storySiteAt(backend string) string { return storySiteFile(backend) + storyNginx }

func storySiteFile(backend string) string {
	text := "server { listen 8090; access_log off; location / { proxy_pass http://" + backend + "; } }"
	return storyFile("/etc/nginx/conf.d/site.conf", text)
}

// interruptedApply sends the signal of Ctrl-C to an apply once a shell condition holds.
func interruptedApply(condition string) string {
	return "touch /run/hold; (until " + condition + "; do sleep .1; done; kill -INT $$; rm /run/hold) & " +
		"exec " + storyApply
}

func backendStories(digest string) []replacementStory {
	green := func(port int, fields ...string) string {
		return storyUnit("green", fmt.Sprint("backend green ", port), fields...)
	}
	sharing := func(name string, port int, probed string) string {
		const ifVacant = "\nExecStartPre=sh -c '! curl -s 127.0.0.1:$PORT'"
		command := "backend " + name + " $PORT\nEnvironmentFile=/srv/env" + ifVacant
		return storyFile("/srv/env", fmt.Sprint("PORT=", port)) + storyUnit(name, command, storyProbe(port, probed)) +
			storySite(port)
	}
	crashing := storyUnit("green", "false", storyProbe(9002, ""))
	idle := storyUnit("idle", "sleep infinity")
	slow := storyUnit("green", "backend green 9001 12")
	download := "- {type: download, path: /srv/program, url: 'http://127.0.0.1/backend', sha256: " + digest + "}\n"
	const build = "- {type: command, id: 'command:build', creates: /srv/built, " +
		"run: \"sh -c 'curl -fs 127.0.0.1:8090 >/srv/built; echo build >>/run/events'\"}\n"

	return []replacementStory{
		{name: "a backend on a new port crashes", before: blueSite, after: crashing + storySite(9002),
			site: "blue", running: "blue", holds: onlyBlueBoot + "; grep 9001 /etc/nginx/conf.d/site.conf"},
		{name: "that apply is repeated", before: blueSite, after: crashing + storySite(9002),
			command: storyApply + " || " + storyApply, site: "blue", running: "blue", holds: onlyBlueBoot},
		{name: "that apply is undone", before: blueSite, after: crashing + storySite(9002), succeeds: true,
			command: storyApply + " || /opt/gyrum/gyrum undo last --catalog /c --auto-confirm",
			site:    "blue", running: "blue", holds: "test ! -e /etc/systemd/system/s-green.service"},
		{name: "a renamed backend exits after four seconds, in each of three attempts", before: blueSite,
			after:   storyUnit("green", "env STATUS=exit backend green 9001 4") + storySite(9001),
			command: storyApply + " || " + storyApply + " || " + storyApply,
			site:    "blue", running: "blue", holds: onlyBlueBoot},
		{name: "a backend on the same port answers 500", before: blueSite,
			after: storyUnit("green", "env STATUS=500 backend green 9001", storyProbe(9001, "")) + storySite(9001),
			site:  "blue", running: "blue", holds: onlyBlueBoot},
		{name: "a build precedes the rename", before: idle + blueSite, succeeds: true,
			after: idle + build + green(9001) + storySite(9001),
			site:  "green", running: "green idle", order: "build run:green", holds: "grep blue /srv/built"},
		{name: "an earlier role has a new unit", before: nextRole + blueSite, succeeds: true,
			after: idle + nextRole + build + green(9001) + storySite(9001),
			site:  "green", running: "green idle", holds: "grep blue /srv/built"},
		{name: "the backend moves to an earlier role", before: nextRole + blueSite, succeeds: true,
			after: storyUnit("green", "backend green 9001\nRestart=no", storyProbe(9001, "")) +
				nextRole + idle + storySite(9001),
			site: "green", running: "green idle"},
		{name: "the build fails", before: idle + blueSite,
			after: idle + storyFailure + green(9002) + nextRole + storySite(9002),
			site:  "blue", running: "blue idle", never: "site:down run:blue"},
		{name: "a smoke test fails", before: blueSite, after: green(9002) + storyFailure + storySite(9002),
			site: "blue", running: "blue green"},
		{name: "a socket file moves beside a typo",
			before: storyUnit("blue", "backend blue unix:/run/blue.sock") + storySiteAt("unix:/run/blue.sock"),
			after: storyUnit("green", "backend green unix:/run/green.sock") + storyTypo +
				storySiteAt("unix:/run/green.sock"),
			site: "blue", running: "blue green"},
		{name: "a backend is deleted beside a typo", before: blueSite, after: storyTypo + storySite(80),
			site: "blue", running: "blue", never: "site:down run:blue"},
		{name: "a slow successor beside a typo", before: blueSite, after: slow + storyTypo + storySite(9001),
			site: "green", running: "green", never: "run:blue"},
		{name: "a download with a mistyped probe", before: blueSite,
			after: download + green(9001, storyProbe(9001, "typo")) + storySite(9001),
			site:  "green", running: "green", never: "run:blue"},
		{name: "a download with a mistyped probe on a new port", before: blueSite,
			after: download + green(9002, storyProbe(9002, "typo")) + storySite(9002),
			site:  "green", running: "green", never: "run:blue", says: "converted its data"},
		{name: "the site comes first and the probe is mistyped", before: storySite(9001) + storyBlue,
			after: storySite(9002) + green(9002, storyProbe(9002, "typo")), site: "green", running: "blue green"},
		{name: "the site comes first and another new unit crashes", before: storySite(9001) + storyBlue,
			after: storySite(9002) + storyUnit("new", "false") + green(9002), site: "green", running: "blue green"},
		{name: "only the site's file comes first and a new worker crashes", before: oldWorker + blueSite,
			after: storySiteFile("127.0.0.1:9002") + storyUnit("new", "false") + green(9002) + storyNginx,
			site:  "green", running: "blue green old", holds: "systemctl restart nginx; curl -f 127.0.0.1:8090"},
		{name: "a backend has moved and a new worker crashes", before: storyBlue + oldWorker + storySite(9001),
			after: storyUnit("blue", "backend blue 9002") + storyUnit("new", "false") + storySite(9002),
			site:  "blue", running: "blue old"},
		{name: "a shared file has the new port and the probe is mistyped", before: sharing("blue", 9001, ""),
			after: sharing("green", 9002, "typo"), site: "green", running: "green"},
		{name: "the old backend cannot return", prepare: "echo STATUS=exit >/srv/env",
			before: storyUnit("blue", "backend blue 9001\nEnvironmentFile=-/srv/env") + storySite(9001),
			after:  green(9001, storyProbe(9001, "typo")) + storySite(9001),
			site:   "green", running: "green", order: "run:green run:blue run:green", says: "could not be put back",
			holds: "systemctl is-enabled s-green; test $(systemctl is-enabled s-blue) = disabled"},
		{name: "only the backend's role is applied", before: storyBlue + nextRole + storySite(9001),
			after: green(9002) + nextRole + storySite(9002), command: storyRollout + " --only a", succeeds: true,
			site: "down", running: "green", says: "may still use it"},
		{name: "Ctrl-C during the stop", before: oldWorker + blueSite, after: green(9002) + storySite(9002),
			command: interruptedApply("test -e /run/stopping"), site: "blue", running: "blue green"},
		{name: "Ctrl-C during the wait for a port", before: blueSite, after: idle + storyTypo + storySite(9002),
			command: interruptedApply("grep -qs 'must return' /srv/log") + " >/srv/log 2>&1",
			site:    "blue", running: "blue idle"},
	}
}

// otherRoleStories delete a unit from a role that gets no new one.
func otherRoleStories() []replacementStory {
	site := blueSite + nextRole
	exporter := storyUnit("exporter", "backend exporter 9100")
	banner := storyFile("/etc/ssh/sshd_config.d/s-new.conf", "VersionAddendum hardened\n") +
		"- {type: systemd_unit, name: ssh.service, state: started, reload_on: ['file:/etc/ssh/**']}\n"
	client := storyUnit("app", "backend app 9003\nRestart=no\nExecStartPre=curl -fs 127.0.0.1:9004")

	const closing = "INPUT -p tcp --dport 80 -j REJECT"
	wall := storyUnit("wall", "iptables -I "+closing+"\nExecStop=iptables -D "+closing+storyJob)
	mistypedRules := storyFile("/srv/rules", "*filter\n-A INPUT -j REJCT\nCOMMIT\n") +
		"- {type: command, id: 'command:rules', run: 'iptables-restore -n /srv/rules', run_on: ['file:/srv/rules']}\n"

	return []replacementStory{
		{name: "a firewall's replacement has a typo", before: wall + site, after: site + mistypedRules,
			site: "blue", running: "blue wall", holds: "! curl -s 127.0.0.1:80", says: "is back"},
		{name: "a job is deleted before a failure", before: seedJob + site, after: site + mistypedRules,
			site: "blue", running: "blue", never: "seed", says: "stay stopped: systemd_unit:s-seed.service"},
		{name: "an unrelated application crashes before a change of sshd", before: exporter + site,
			after: site + storyUnit("app", "false") + nextRole + banner, command: storyRollout,
			site: "blue", running: "blue exporter", holds: "ssh-keyscan 127.0.0.1 2>&1 | grep hardened"},
		{name: "an unrelated application needs a later database", before: exporter + site, succeeds: true,
			after: site + client + nextRole + storyUnit("db", "backend db 9004"),
			site:  "blue", running: "app blue db", holds: "curl -f 127.0.0.1:9003"},
		{name: "a backend moves to another role and port, and crashes", before: storyBlue + nextRole + storySite(9001),
			after: nextRole + storyUnit("green", "false") + storySite(9002), site: "down", running: "blue"},
	}
}

func workerStories() []replacementStory {
	recycling := storyUnit("brief", "sh -c 'test -e /srv/ran && exec sleep infinity; touch /srv/ran; sleep 4'")
	fragile := storyUnit("fragile", "test ! -e /srv/broken"+storyJob)
	requiring := func(worker string) string {
		return storyUnit("blue", "backend blue 9001\n[Unit]\nRequires=s-"+worker+".service") + storySite(9001)
	}

	return []replacementStory{
		{name: "a worker is renamed", before: oldWorker + blueSite, after: newWorker + blueSite, succeeds: true,
			site: "blue", running: "blue new", order: "-old +new", never: "site:down"},
		{name: "a worker is stopped before its data is copied", before: oldWorker + blueSite, succeeds: true,
			after: "- {type: systemd_unit, name: s-old.service, state: stopped, enabled: false}\n" +
				"- {type: command, id: 'command:copy', creates: /srv/copy, " +
				"run: \"sh -c 'touch /srv/copy; echo copy >>/run/events'\"}\n" + newWorker + blueSite,
			site: "blue", running: "blue new", order: "-old copy +new"},
		{name: "a renamed worker ends cleanly after a few seconds", before: oldWorker + blueSite, succeeds: true,
			after: recycling + blueSite, site: "blue", running: "blue brief", never: "+old"},
		{name: "a worker is renamed beside a typo", before: oldWorker + blueSite,
			after: newWorker + storyTypo + blueSite, site: "blue", running: "blue new", never: "+old site:down"},
		{name: "a worker is deleted beside a typo", before: oldWorker + blueSite, after: storyTypo + blueSite,
			site: "blue", running: "blue old", never: "+old site:down"},
		{name: "a new worker runs and the new backend crashes", before: oldWorker + blueSite,
			after: newWorker + storyUnit("green", "false") + storySite(9002),
			site:  "blue", running: "blue old", order: "-old +new -new +old"},
		{name: "a new backend runs and the new worker crashes", before: oldWorker + blueSite,
			after: storyUnit("green", "backend green 9001") + storyUnit("new", "false") + storySite(9001),
			site:  "green", running: "green old", never: "run:blue"},
		{name: "another unit had already failed", before: fragile + oldWorker + blueSite,
			prepare: "touch /srv/broken; systemctl restart s-fragile || true", after: fragile + newWorker + blueSite,
			site: "blue", running: "blue new", never: "+old"},
		{name: "the backend still requires the old worker", before: oldWorker + requiring("old"),
			after: newWorker + storyFailure + requiring("new"), site: "blue", running: "blue new old", mayOverlap: true},
		{name: "the backend already requires the new worker", before: oldWorker + requiring("old"),
			after: newWorker + requiring("new") + storyUnit("other", "false"),
			site:  "blue", running: "blue new"},
		{name: "a job and a backend are retired beside a typo", before: seedJob + blueSite,
			after: storyUnit("green", "backend green 9001") + storyTypo + storySite(9001),
			site:  "green", running: "green", never: "seed run:blue"},
	}
}

func projectStories() []replacementStory {
	project := func(name, image, settings string) string {
		text := fmt.Sprintf("services: {web: {image: '%s/web:%s', restart: always, %s}}\n",
			realhost.RegistryAddress, image, settings)
		return "- {type: directory, path: /srv/" + name + "}\n" + storyFile("/srv/"+name+"/compose.yaml", text) +
			"- {type: compose, path: /srv/" + name + "}\n"
	}
	const port, otherPort = "ports: ['127.0.0.1:9001:80']", "ports: ['127.0.0.1:9002:80']"
	const oneContainer = "test $(docker ps -q | wc -l) = 1"
	probed := func(settings string) string {
		declared := strings.TrimSuffix(project("old", "healthy", port+settings), "}\n")
		return declared + ", " + storyProbe(9001, "ok") + "}\n" + storySite(9001)
	}
	old := project("old", "healthy", port) + storySite(9001)

	return []replacementStory{
		{name: "a renamed project loops", before: old, after: project("new", "crash", port) + storySite(9001),
			site: "healthy", holds: oneContainer},
		{name: "a renamed project exits at once", before: old,
			after: project("new", "2", port+", entrypoint: [sh, -c, 'exit 1']") + storySite(9001),
			site:  "healthy", holds: oneContainer},
		{name: "a project answers 404", undoOn: "unhealthy", before: probed(", volumes: ['/etc/hosts:/ok:ro']"),
			after: probed(""), site: "healthy", holds: "curl -fs 127.0.0.1:8090/ok", says: "and was undone"},
		{name: "a project is renamed beside a typo", before: old,
			after: project("new", "2", port) + storyTypo + storySite(9001), site: "2", holds: oneContainer},
		{name: "a project moves to a new port beside a typo", before: old,
			after: project("new", "2", otherPort) + storyTypo + storySite(9002), site: "healthy"},
		{name: "a project without published ports is deleted before a failure",
			before: project("old", "healthy", "network_mode: bridge") + nextRole + storySiteAt("172.17.0.2"),
			after:  nextRole + storyFailure + storySite(80), site: "healthy"},
	}
}

// answering declares a backend whose environment file has the status of its answers.
func answering(status, probed string) string {
	return storyFile("/srv/env", "STATUS="+status+"\n") +
		storyUnit("blue", "backend blue 9001\nEnvironmentFile=/srv/env", storyProbe(9001, probed)) + storySite(9001)
}

func probeStories() []replacementStory {
	well := answering("200", "")
	probedSite := func(directive string) string {
		text := "server { listen 8090; access_log off; location / { " + directive +
			" proxy_pass http://127.0.0.1:9001; } }"
		return storyBlue + storyFile("/etc/nginx/conf.d/site.conf", text) +
			strings.Replace(storyNginx, "}", ", "+storyProbe(8090, "")+"}", 1)
	}
	const hasStatus = "curl -s -o /dev/null -w %{http_code} 127.0.0.1:8090 | grep "

	return []replacementStory{
		{name: "a site gets a password", undoOn: "unhealthy", before: probedSite(""),
			after: probedSite("auth_basic staff; auth_basic_user_file /dev/null;"),
			site:  "down", running: "blue", holds: hasStatus + "401"},
		{name: "a site gets a redirect", undoOn: "unhealthy", before: probedSite(""),
			after: probedSite("return 301 https://127.0.0.1/;"),
			site:  "down", running: "blue", holds: hasStatus + "301"},
		{name: "a change answers 500", undoOn: "unhealthy", before: well, after: answering("500", ""),
			site: "blue", running: "blue", order: "site:down site:blue", says: "and was undone"},
		{name: "a change answers 500 with undo_on outage", before: well, after: answering("500", ""),
			site: "down", running: "blue"},
		{name: "a change answers 503", undoOn: "unhealthy", before: well, after: answering("503", ""),
			site: "down", running: "blue"},
		{name: "a change does not answer", undoOn: "unhealthy", before: well, after: answering("mute", ""),
			site: "down", running: "blue"},
		{name: "a change mistypes the probe", undoOn: "unhealthy", before: well, after: answering("201", "typo"),
			site: "blue", running: "blue", holds: "grep 201 /srv/env"},
	}
}

func accessStories() []replacementStory {
	key := func(name string) string {
		return "- {type: ssh_key, user: plain, name: " + name + ", key: 'ssh-ed25519 " + keyOf(name) + "'}\n"
	}
	const rule = "- {type: file, path: /etc/sudoers.d/s-plain, mode: '0440', content: \"plain ALL=(ALL) /bin/ls\\n\"}\n"
	const ownRule = "- {type: file, path: /etc/sudoers.d/s-own, " +
		"content: \"nopw ALL=(ALL) NOPASSWD: ALL\\n\", mode: '0440'}\n"
	hasKey := "grep -rF '" + keyOf("guest") + "' /home/plain /etc/ssh"
	isRevoked := "if " + hasKey + " || sudo -l -U plain /bin/ls; then false; fi"
	before := key("guest") + rule + answering("200", "")

	return []replacementStory{
		{name: "access is revoked beside a typo", before: before, after: storyTypo + answering("200", ""),
			command: storyRollout, site: "blue", running: "blue", holds: isRevoked},
		{name: "access is revoked beside a crash", before: before, after: answering("exit", ""),
			command: storyRollout, site: "blue", running: "blue", holds: isRevoked, says: "and was undone"},
		{name: "gyrum's own sudo rule is revoked beside a crash", before: ownRule + answering("200", ""),
			prepare: "rm /etc/sudoers.d/test", after: answering("exit", ""), command: storyRollout,
			site: "blue", running: "blue", holds: "sudo -l -U nopw /bin/ls", says: "a new login works"},
		{name: "a key is declared absent behind a crashing worker", before: oldWorker + key("guest") + blueSite,
			after:   storyUnit("new", "false") + strings.Replace(key("guest"), "}", ", state: absent}", 1) + blueSite,
			command: storyRollout, site: "blue", running: "blue old", holds: isRevoked},
		{name: "a key is replaced behind a failure", before: before,
			after: rule + answering("200", "") + storyFailure + key("other"), command: storyRollout,
			site: "blue", running: "blue", holds: hasKey, says: "ssh_key:plain#guest is no longer in the catalog"},
	}
}
