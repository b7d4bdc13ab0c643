# write.sh sources this file for 0.10.0 and later releases, after write-0.8.0.sh.
# shellcheck shell=sh disable=SC2086,SC2154 # begin sets $dir, and several flags in $at

# install_service NAME writes a unit that starts only while the case's file conf says "good".
install_service() {
	cat >/etc/systemd/system/$1.service <<-END
		[Service]
		EnvironmentFile=-$dir/env
		ExecStartPre=/bin/grep -x good $dir/conf
		ExecStart=/bin/sleep infinity
	END
	systemctl daemon-reload
}

# A change of conf has broken a service, and a repair in env has failed. Only the unit names env.
begin attempts <<'END'
  - {type: file, path: DIR/conf, content: good}
  - {type: file, path: DIR/env, content: WORD=first}
  - {type: systemd_unit, name: site-attempts.service, state: started, restart_on: ["file:DIR/conf"]}
END
install_service site-attempts
gyrum apply --auto-confirm $at
for edit in s/good/bad/ s/first/second/; do
	redeclare $edit
	if gyrum apply --auto-confirm $at; then exit 1; fi
done
systemctl reset-failed site-attempts

# An apply has pruned one of two keys, and brought a service down. Its automatic undo has left the
# key removed, so the apply still awaits its confirmation.
ssh-keygen -q -t ed25519 -N '' -C former -f /root/former
begin revoked <<END
  - {type: ssh_key, user: root, name: alice, key: "$(cat $out/alice.pub)"}
  - {type: ssh_key, user: root, name: former, key: "$(cat /root/former.pub)"}
  - {type: file, path: DIR/conf, content: good}
  - {type: systemd_unit, name: site-revoked.service, state: started, restart_on: ["file:DIR/conf"]}
END
printf 'roles: [site]\nprune: true\nundo_on: outage\n' >$dir/catalog/catalog.yaml
install_service site-revoked
gyrum apply --auto-confirm $at
redeclare '/name: former/d; s/content: good/content: bad/'
if gyrum apply --auto-confirm --confirm-within 1h $at; then exit 1; fi
systemctl stop site-revoked

# The archive gets the state from before the confirmation. DIR/units has the units of its timer.
mkdir $dir/units
cp /etc/systemd/system/gyrum-undo.* $dir/units
cp -a $dir/state $dir/waiting
gyrum confirm $at
rm -r $dir/state
mv $dir/waiting $dir/state

# A process has kept two groups: the catalog has dropped one membership, and revoked the other. A
# service has not loaded a file that the catalog has changed and then dropped.
begin problems <<'END'
  - {type: file, path: DIR/file, content: stays}
  - {type: file, path: DIR/unloaded.conf, content: second}
  - {type: membership, user: holder, group: site}
  - {type: membership, user: holder, group: adm}
END
useradd holder
echo first >$dir/unloaded.conf
printf '[Service]\nExecStart=/usr/bin/tail -f %s\n' $dir/unloaded.conf >/etc/systemd/system/site-unloaded.service
systemctl daemon-reload
systemctl start site-unloaded
gyrum apply --auto-confirm $at
systemd-run --collect -u site-holder -p Type=exec --uid holder sleep infinity
gpasswd -d holder site
redeclare '/unloaded\|group: site/d; s/group: adm/&, state: absent/'
gyrum apply --auto-confirm $at
gyrum show last -o json $at >$dir/apply.json
gyrum check --save $at
gyrum show "$(basename $dir/state/runs/0*.json .json)" -o json $at >$dir/check.json
systemctl stop site-unloaded site-holder

# A tape has a container with another restart policy, whose data has been moved away. A process with
# a mount namespace of its own stands in for the container.
begin taped <<'END'
  - {type: compose, path: DIR/shop}
END
cp -r /srv/cases/compose/bin /srv/cases/compose/tag $dir
sed -i s,cases/compose,cases/taped, $dir/bin/*
mkdir -p $dir/containers $dir/shop/data
echo '[]' >$dir/containers/list
echo 'services: {web: {image: web, volumes: ["./data:/mnt"]}}' >$dir/shop/compose.yaml
$dir/bin/stand-in start
gyrum apply --auto-confirm $at

systemd-run --collect -u site-container -p Type=exec -p BindPaths=$dir/shop/data:/mnt sleep infinity
mount="{\"Type\": \"bind\", \"Source\": \"$dir/shop/data\", \"Destination\": \"/mnt\", \"RW\": true}"
sed -i -e "s/\"Status\"/\"Pid\": $(systemctl show -P MainPID site-container), &/" \
	-e "s|^\"Config\"|\"Mounts\": [$mount], \"HostConfig\": {\"RestartPolicy\": {\"Name\": \"always\"}}, &|" \
	$dir/containers/web
mv $dir/shop/data $dir/moved
drifts gyrum check --record $dir/host.tape $at
systemctl stop site-container
$dir/bin/stand-in stop
