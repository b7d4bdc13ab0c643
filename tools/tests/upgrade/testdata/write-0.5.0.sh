# write.sh sources this file for 0.5.0 and later releases, after write-0.3.0.sh, whose functions it uses.
cd /
unset GYRUM_CATALOG GYRUM_HUB
# remote ARGUMENT... runs gyrum ssh for the current case.
remote() { PATH=/srv/cases/ssh/bin:$PATH gyrum ssh "$@" --program-dir /opt/uploads $at; }
# redeclare SCRIPT edits the role of the current case with sed.
redeclare() { sed -i "$1" $dir/catalog/host-roles/site.yaml; }

# The second apply gives one record a predecessor.
begin baseline <<'END'
  - {type: file, path: DIR/edited, content: first}
  - {type: file, path: DIR/changed, content: first}
  - {type: file, path: DIR/both, content: first}
  - {type: file, path: DIR/undone, content: before}
  - {type: file, path: DIR/token, mode: "0600", content: {secret_ref: "file:/etc/gyrum/secrets/token"}}
  - {type: line, path: DIR/lines, key: port, line: port=1, match: ^port=}
END
touch $dir/lines
gyrum apply --auto-confirm $at
redeclare s/before/after/
gyrum apply --auto-confirm $at

begin edits <<'END'
  - {type: file, path: DIR/file, content: "1\n2\n3\n4\n5\n6\nfirst\n"}
  - {type: file, path: DIR/private, mode: "0600", content: first}
END
gyrum apply --auto-confirm $at
redeclare s/first/second/
gyrum apply --auto-confirm $at
gyrum show last -o json $at >$dir/apply.json
sed -i s/second/manual/ $dir/file
drifts gyrum check --save $at
gyrum show "$(basename $dir/state/runs/0*.json .json)" -o json $at >$dir/check.json
gyrum history -o json $at >$dir/history.json

# A cleanup has listed one of the two adopted files.
begin adopted <<'END'
  - {type: file, path: DIR/file, content: declared}
END
gyrum apply --auto-confirm $at
cp -r $dir/catalog $dir/without
for name in listed taken; do
	echo $name >$dir/$name
	gyrum adopt file:$dir/$name --role $name $at
	if [ $name = listed ]; then
		cp $dir/without/hosts/web-1.yaml $dir/catalog/hosts
		rm -r $dir/catalog/host-roles/listed*
		gyrum cleanup --auto-confirm $at
	fi
done

# The unit names the file, and nothing in the catalog restarts it.
begin loads <<'END'
  - {type: file, path: DIR/loads.conf, content: second}
END
echo first >$dir/loads.conf
printf '[Service]\nExecStart=/usr/bin/tail -f %s\n' $dir/loads.conf >/etc/systemd/system/site-loads.service
systemctl daemon-reload
systemctl start site-loads
gyrum apply --auto-confirm $at
systemctl stop site-loads

# Only gyrum's copy of the first version is left.
begin kept </dev/null
for version in 1.0 2.0; do
	mkdir -p /root/kept/DEBIAN
	printf 'Package: kept\nVersion: %s\nArchitecture: all\nMaintainer: Alice <alice@example.org>\nDescription: a fixture\n' $version >/root/kept/DEBIAN/control
	dpkg-deb -b /root/kept $dir/kept.deb
	redeclare /name:.kept/d
	echo "  - {type: package, name: kept, deb: $dir/kept.deb, sha256: \"$(sha256sum <$dir/kept.deb | cut -c-64)\"}" >>$dir/catalog/host-roles/site.yaml
	gyrum apply --auto-confirm $at
done

# The controller dies during the apply, so no login confirms it, and the host keeps the secret and the directory.
begin unconfirmed <<END
  - {type: file, path: DIR/token, mode: "0600", content: {secret_ref: "file:/etc/gyrum/secrets/token"}}
  - {type: directory, path: DIR/tree, state: absent, force: true}
  - {type: command, id: "command:hang-up", run: [/bin/sh, -c, '$kill; touch DIR/done'], creates: DIR/done}
END
(umask 077 && echo replaced-secret >$dir/token)
mkdir -p $dir/tree/below
echo kept >$dir/tree/below/file
chmod 0640 $dir/tree/below/file
chown 2000:2000 $dir/tree/below/file
ln -s below/file $dir/tree/link
killed env PATH=/srv/cases/ssh/bin:$PATH SSH_CONNECTION='127.0.0.1 50000 127.0.0.1 22' \
	gyrum ssh apply web-1 --auto-confirm --program-dir /opt/uploads $at
await "grep -q . $dir/state/ssh/job-*"

# The host and the controller each record the failure.
begin failed <<'END'
  - {type: file, path: DIR/file, content: changed}
  - {type: command, id: "command:fails", run: [/bin/false], creates: DIR/never}
END
rm -rf /root/.local/state/gyrum
if remote apply web-1 --auto-confirm; then exit 1; fi
mv /root/.local/state/gyrum $dir/controller

# The controller dies during the soak, after its new login. The host has recorded that one of two units had failed before.
begin soak <<'END'
  - {type: file, path: DIR/file, content: soaking}
END
for unit in site-broken site-healthy; do
	printf '[Service]\nExecStart=/bin/sh -c "test ! -e /run/%%N && exec sleep infinity"\n' >/etc/systemd/system/$unit.service
done
touch /run/site-broken
systemctl daemon-reload
systemctl start site-broken site-healthy
await 'systemctl is-failed site-broken'
(await "grep -qs '\"baseline\"' $dir/state/failed-rollouts.json && test ! -e $dir/state/unconfirmed.json" && eval "$kill") &
killed env PATH=/srv/cases/ssh/bin:$PATH gyrum ssh apply web-1 --auto-confirm --soak 1h --program-dir /opt/uploads $at
systemctl stop site-healthy
systemctl reset-failed site-broken

# The journal has the commit, which the clone "old" lacks.
begin commits <<'END'
  - {type: file, path: DIR/file, content: first}
END
apt-get install -y -qq --no-install-recommends git
commit() { git -C $dir/catalog add . && git -C $dir/catalog -c user.name=alice -c user.email=alice@example.org commit -qm "$1"; }
git init -q --template= $dir/catalog
commit first
cp -r $dir/catalog $dir/old
redeclare s/first/second/
commit second
remote apply web-1 --auto-confirm
gyrum history -o json $at >$dir/history.json

# Only the controller can decrypt the secret, so the timer compares digests. The archive gets its program.json without the program.
begin schedule <<'END'
  - {type: file, path: DIR/file, content: first}
  - {type: file, path: DIR/app.ini, mode: "0600", content: "password = ${secret:db}\n", secrets: {db: {secret_ref: "age:secrets/db.age"}}}
END
printf 'roles: [site]\ncheck_schedule: daily\n' >$dir/catalog/catalog.yaml
printf scheduled-secret | gyrum secret set db --offline $at
mv /etc/gyrum /root/aside/etc # the timer of a member does nothing
for content in first second; do
	redeclare s/first/$content/
	PATH=/srv/cases/ssh/bin:$PATH gyrum ssh apply web-1 --auto-confirm --program-dir /opt/scheduled $at
	systemctl start gyrum-schedule.service
done
systemctl disable --now gyrum-schedule.timer
rm -rf /etc/gyrum
mv /root/aside/etc /etc/gyrum
