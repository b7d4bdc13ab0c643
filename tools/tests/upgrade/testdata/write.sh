# write.sh VERSION runs on a test host that has the programs of a release. It makes them write every format that they know, and packs
# the files into /w/fixture.tar. /srv/out has what the programs printed about them. All keys and secrets are made for this purpose only.
set -eu
release=$1
export GYRUM_CATALOG=/srv/catalog
out=/srv/out
mkdir -p $out /srv/site /etc/gyrum/secrets
since() { dpkg --compare-versions "$release" ge "$1"; }
later() { since 0.2.0; }
drifts() { "$@" || [ $? = 2 ]; }
role() { printf 'role: %s\nversion: 1\ndescription: A fixture.\nrequires: []\nmutually_exclusive: []\nresources:\n' "$1"; }
await() { timeout 120 sh -c "until $1; do sleep 0.5; done"; }
record() {
	drifts gyrum check --record "$out/$1.tape" -o json >"$out/$1.json"
	gyrum test --add "$out/$1.tape" "$1"
}

cp -r /w/custom /srv/custom
if later; then
	gyrum lock --catalog /srv/custom
else
	gyrum lock --catalog /srv/custom --key "$(tail -n 1 /srv/custom/minisign.pub)"
fi

gyrum init /srv/catalog
cd /srv/catalog
rm -rf hosts/* host-roles/* tests
echo 'roles: [site]' >catalog.yaml
printf 'name: web-1\nroles: [site]\n' >hosts/web-1.yaml
(umask 077 && echo fixture-token >/etc/gyrum/secrets/token)
printf 'first\nport=1\nobsolete\n' >/srv/site/shared.conf
echo before >/srv/site/motd
echo gone >/srv/site/gone
role site >host-roles/site.yaml
cat >>host-roles/site.yaml <<'END'
  - {type: package, name: plain}
  - {type: group, name: site, gid: 2000}
  - {type: user, name: site, uid: 2000, group: site, home: /srv/site/home, shell: /bin/sh}
  - {type: directory, path: /srv/site/home, owner: site, group: site}
  - {type: directory, path: /srv/site/private, mode: "0700"}
  - {type: file, path: /srv/site/motd, content: "hello\n"}
  - {type: file, path: /srv/site/gone, state: absent}
  - {type: file, path: /srv/site/private/plain, mode: "0600", content: "plain\n"}
  - {type: file, path: /srv/site/private/token, mode: "0600", content: {secret_ref: "file:/etc/gyrum/secrets/token"}}
  - {type: symlink, path: /srv/site/link, target: /srv/site/motd}
  - {type: symlink, path: /srv/site/private/link, target: /srv/site/motd}
  - {type: env, path: /srv/site/env, vars: {PORT: "8080"}}
  - {type: line, path: /srv/site/shared.conf, key: port, line: port=2, match: ^port=}
  - {type: line, path: /srv/site/shared.conf, key: second, line: second, after: ^first}
  - {type: line, path: /srv/site/shared.conf, key: obsolete, line: obsolete, state: absent}
  - {type: command, id: "command:mark", run: [/usr/bin/touch, /srv/site/mark], creates: /srv/site/mark}
  - type: file
    path: /etc/systemd/system/site.service
    content: |
      [Service]
      EnvironmentFile=/srv/site/env
      ExecStart=/usr/bin/systemd-socket-activate -a -l 127.0.0.1:8080 /bin/true
      [Install]
      WantedBy=multi-user.target
  - {type: systemd_unit, name: site.service, state: started, enabled: true, restart_on: ["file:/srv/site/motd"]}
END
if later; then
	ssh-keygen -q -t ed25519 -N '' -C alice -f $out/alice
	mkdir -p /w/app/bin
	echo app >/w/app/bin/app
	tar -C /w -czf /w/app.tar.gz app
	cat >>host-roles/site.yaml <<END
  - {type: membership, user: daemon, group: site}
  - {type: ssh_key, user: site, name: alice, key: "$(cat $out/alice.pub)"}
  - {type: download, path: /srv/site/app, url: "http://127.0.0.1/app.tar.gz", sha256: "$(sha256sum </w/app.tar.gz | cut -c-64)", unpack: true, strip: 1}
  - {type: apt_source, path: /etc/apt/sources.list.d/gone.sources, state: absent}
  - {type: line, path: /srv/site/shared.conf, key: block, block: "a\nb\n"}
  - {type: command, id: "command:count", run: [/bin/sh, -c, "echo ran >>/srv/site/count"], run_on: ["file:/srv/site/motd"]}
  - {type: directory, path: /srv/site/only, only_declared: true}
  - {type: user, name: locked, uid: 2001, group: site, locked: true}
END
fi
gyrum lock

record bare
if later; then gyrum bootstrap --catalog /srv/catalog; else gyrum apply --auto-confirm; fi
record converged
echo edited >/srv/site/motd
echo edited >/srv/site/private/token
echo edited >/srv/site/private/plain
echo PORT=1 >/srv/site/env
sed -i s/port=2/port=3/ /srv/site/shared.conf
ln -sfn /nowhere /srv/site/private/link
chmod 0750 /srv/site/home
usermod -s /bin/false site
if later; then touch /srv/site/only/stray; fi
record drifted
drifts gyrum check --save
gyrum apply --auto-confirm

if later; then
	mkdir -p /etc/gyrum-hub
	echo "people: [{name: alice, role: admin, key: $(cat $out/alice.pub)}]" >/etc/gyrum-hub/config.yaml
	echo "alice namespaces=\"catalog@gyrum.ai,approval@gyrum.ai\" $(cat $out/alice.pub)" >signers
	systemd-run -u gyrum-hub /opt/gyrum/gyrum-hub
	await "journalctl -u gyrum-hub -o cat | grep -o 'https://[^ /]*#[^ ]*' >$out/hub"
	export GYRUM_HUB="$(head -n 1 $out/hub)" GYRUM_KEY=$out/alice
	gyrum fleet publish
	gyrum fleet invite web-1 | grep -o 'gj1\.[A-Za-z0-9_-]*' >$out/invitation
	for unit in gyrum-agent.service gyrum-apply@.service gyrum-link.socket gyrum-link@.service gyrum-patch@.service gyrum-restore@.service gyrum-signers.service; do
		[ ! -e /w/units/$unit ] || sed -E 's,/usr/[a-z/]*/(gyrum(-link)?)( |$),/opt/gyrum/\1\3,' /w/units/$unit >/etc/systemd/system/$unit
	done
	cp /w/default /etc/default/gyrum
	systemctl daemon-reload
	systemctl start gyrum-link.socket
	echo 'edited again' >/srv/site/motd
	gyrum join "$(cat $out/invitation)"
	await "gyrum fleet status | grep -q '1 differs'"
	gyrum fleet approve role:site --yes --soak 1s --why 'restore the greeting'
	await "gyrum fleet status | grep -q '1 in sync'"
	await "! systemctl list-units --state=active,activating 'gyrum-apply@*' | grep -q gyrum-apply"
	gyrum-hub backup $out/hub.tar
	systemctl stop gyrum-hub
	echo 'edited last' >/srv/site/motd
	await "ls /var/lib/gyrum/fleet/spool/*.gz /var/lib/gyrum/fleet/outage.json"
	systemctl stop gyrum-agent
	gyrum apply --auto-confirm --confirm-within 1h
	cp /var/lib/gyrum/pending.json $out/
	gyrum confirm
	gyrum pause --for 1h --reason maintenance
	cp /var/lib/gyrum/paused.json $out/
	gyrum pause --end
	gyrum status -o json >$out/status.json || true
else
	echo 'edited last' >/srv/site/motd
	gyrum apply --auto-confirm
fi
gyrum history prune --runs 2
gyrum history -o json >$out/history.json
gyrum history verify -o json >$out/verify.json
run=$(basename "$(ls /var/lib/gyrum/runs/*.jsonl | tail -n 1)" .jsonl)
gyrum show "$run" -o json >$out/show.json

# An apply that is killed after it has changed a unit file, with a state directory of its own.
mkdir -p /srv/killed/hosts /srv/killed/host-roles
cp hosts/web-1.yaml /srv/killed/hosts/
role site >/srv/killed/host-roles/site.yaml
cat >>/srv/killed/host-roles/site.yaml <<'END'
  - {type: file, path: /etc/systemd/system/site-idle.service, content: "[Service]\nExecStart=/bin/true\n"}
  - {type: file, path: /srv/site/resumed, content: "resumed\n"}
END
if strace -f -o /dev/null -P /srv/site -e inject=renameat,renameat2,linkat:signal=KILL \
	gyrum apply --auto-confirm --catalog /srv/killed --state-dir /srv/killed-state; then
	exit 1
fi

for added in $(printf '%s\n' /root/write-*.sh | sed 's/.*write-//; s/\.sh$//' | sort -V); do
	if since "$added"; then . "/root/write-$added.sh"; fi
done

cd /
set -- srv/out srv/site srv/catalog srv/custom srv/killed srv/killed-state etc/gyrum* etc/systemd/system/site*.service var/lib/gyrum*
if later; then set -- "$@" etc/systemd/system/gyrum-* etc/default/gyrum; fi
if since 0.3.0; then set -- "$@" srv/cases; fi
if since 0.4.0; then set -- "$@" var/lib/apt/periodic/gyrum-update-stamp; fi
if since 0.5.0; then set -- "$@" opt/scheduled/gyrum-schedule/program.json; fi
tar --numeric-owner -cf /w/fixture.tar "$@"
