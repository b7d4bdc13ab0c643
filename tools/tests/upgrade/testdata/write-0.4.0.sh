# write.sh sources this file for 0.4.0 and later releases, after write-0.3.0.sh, whose functions it uses.

begin hostname <<'END'
  - {type: hostname, name: web-1}
  - {type: file, path: DIR/file, content: named}
END
echo unnamed >/etc/hostname
gyrum apply --auto-confirm $at

cp "$(find /srv/repo -name 'base-part_*.deb')" /w/base-part.deb
begin deb <<END
  - {type: package, name: base-part, url: "http://127.0.0.1/base-part.deb", sha256: "$(sha256sum </w/base-part.deb | cut -c-64)"}
END
gyrum apply --auto-confirm $at

# The command fails after it has created its path, so only the record shows that it has not finished.
begin unfinished <<'END'
  - {type: command, id: "command:half", run: [/bin/sh, -c, "touch DIR/half; false"], creates: DIR/half}
END
if gyrum apply --auto-confirm $at; then exit 1; fi

gyrum role add sshd auto_updates --catalog /srv/cases/library/catalog
echo '# edited' >>/srv/cases/library/catalog/host-roles/sshd.yaml

# A hub that was restored from the backup and set up with gyrum fleet init. This machine joins it as web-1 for a while.
begin restored <<'END'
  - {type: file, path: DIR/file, content: approved}
  - {type: file, path: DIR/token, mode: "0600", content: {secret_ref: "file:/etc/gyrum/secrets/missing"}}
END
cd $dir/catalog
export GYRUM_CATALOG=$PWD
unset GYRUM_HUB
echo 'description: The host of the fixtures.' >>hosts/web-1.yaml
if since 0.11.0; then echo '  - {type: membership, user: daemon, group: site}' >>host-roles/site.yaml; fi
cp /srv/cases/fleet/signers .
mkdir /root/aside
mv /var/lib/gyrum /root/aside/state
mv /etc/gyrum /root/aside/etc
mv /var/lib/gyrum-hub /root/aside/hub
mv /etc/gyrum-hub/config.yaml /root/aside
gyrum-hub restore $out/hub.tar
printf '[Service]\nType=notify\nExecStart=/opt/gyrum/gyrum-hub\n[Install]\nWantedBy=multi-user.target\n' >/etc/systemd/system/gyrum-hub.service
systemctl daemon-reload
ln -s /opt/gyrum/gyrum-hub /usr/local/bin # a login does not have /opt/gyrum in its PATH
PATH=/srv/cases/ssh/bin:$PATH gyrum fleet init localhost --address 127.0.0.1 --name alice
rm -r /var/lib/gyrum/ssh # the uploaded program
gyrum fleet publish
invitation=$(gyrum fleet invite --replace web-1 | grep -o 'gj1\.[A-Za-z0-9_-]*')
HTTPS_PROXY=http://127.0.0.1:3128 NO_PROXY=127.0.0.1 gyrum join "$invitation"
await "gyrum fleet status --csv web-1 | grep -q ,error,"
gyrum fleet approve web-1 --yes --soak 1s --why 'all but the token' --wait || true # the host keeps its error
grep approved $dir/file
await "! systemctl list-units --state=active,activating 'gyrum-apply@*' | grep -q gyrum-apply"
if since 0.11.0; then # the hub records that it has announced the dropped membership
	sed -i /membership/d host-roles/site.yaml
	gyrum fleet publish
	await "GYRUM_HUB=$(cat hub.url) /srv/cases/get /infra/events.json | grep -q 'degraded.*membership:daemon'"
fi
systemctl stop gyrum-agent
GYRUM_HUB=$(cat hub.url) /srv/cases/get /infra/rollouts.json >$dir/rollouts.json
systemctl disable --now gyrum-hub
rm /etc/systemd/system/gyrum-hub.service
mv /var/lib/gyrum $dir/state
mv /etc/gyrum $dir/etc
mv /var/lib/gyrum-hub $dir/hub
mv /etc/gyrum-hub/config.yaml $dir
mv /root/aside/state /var/lib/gyrum
mv /root/aside/etc /etc/gyrum
mv /root/aside/hub /var/lib/gyrum-hub
mv /root/aside/config.yaml /etc/gyrum-hub
