# write.sh sources this file for 0.6.0 and later releases, after write-0.5.0.sh, whose functions it uses.

begin pins <<'END'
  - {type: download, path: DIR/app.tar.gz, url: "http://127.0.0.1/app.tar.gz"}
END
gyrum pin --catalog $dir/catalog

# The unit has been running before the apply, so only declared.json shows that the catalog has declared it.
begin declared <<'END'
  - {type: file, path: DIR/file, content: stays}
  - {type: file, path: DIR/pruned, content: pruned}
  - {type: systemd_unit, name: site-dropped.service, state: started}
END
printf 'roles: [site]\nprune: true\n' >$dir/catalog/catalog.yaml
printf '[Service]\nExecStart=/bin/sleep infinity\n' >/etc/systemd/system/site-dropped.service
systemctl daemon-reload
systemctl start site-dropped
gyrum apply --auto-confirm $at
systemctl stop site-dropped

# The apply takes the permission to execute from the program of an enabled service.
begin complaints <<'END'
  - {type: file, path: DIR/program, mode: "0644", content: "#!/bin/sh\n"}
END
printf '#!/bin/sh\n' >$dir/program
chmod 0755 $dir/program
printf '[Service]\nExecStart=%s\n[Install]\nWantedBy=multi-user.target\n' $dir/program >/etc/systemd/system/site-hindered.service
systemctl enable site-hindered
gyrum apply --auto-confirm $at
systemctl disable site-hindered

# The archive has a stand-in for Docker. Its daemon answers with the files in DIR/containers, and an up adds one container to them.
# The file DIR/tag has the image that the tag web stands for, and a pull moves it.
begin compose <<'END'
  - {type: file, path: DIR/shop/compose.yaml, parents: true, content: "services: {web: {image: web, profiles: [public], env_file: web.env, volumes: [/data]}}\n"}
  - {type: compose, path: DIR/shop, profiles: [public]}
END
mkdir -p $dir/bin $dir/shop $dir/containers
echo WORD=first >$dir/shop/web.env
echo '[]' >$dir/containers/list
cat >$dir/bin/answer <<'END'
#!/bin/sh
path=$(sed -n '1s/^GET \([^ ]*\) .*/\1/p; /^\r$/q')
printf 'HTTP/1.0 200 OK\r\n\r\n'
case $path in
/containers/json*) cat /srv/cases/compose/containers/list ;;
*) cat /srv/cases/compose/containers/web ;;
esac
END
printf %064d 1 >$dir/tag
cat >$dir/bin/docker <<'END'
#!/bin/sh
cd /srv/cases/compose
for name; do :; done
case $1 in
inspect) echo "[$(cat containers/web), {}]" ;;
pull) printf %064d 2 >tag ;;
tag) printf %s "${3#sha256:}" >tag ;;
image)
	id=${name##*:}
	[ "$name" != web ] || id=$(cat tag)
	echo "{\"ID\": \"sha256:$id\", \"RepoDigests\": [\"web@sha256:$id\"]}"
	;;
esac
END
cat >$dir/bin/docker-compose <<'END'
#!/bin/sh
cd /srv/cases/compose
case " $* " in
*" config "*) cat shop/compose.yaml ;;
*" up "*)
	id=$(cat tag)
	now=$(date -u +%FT%T.%NZ)
	label=com.docker.compose
	echo "[{\"Id\": \"$id\"}]" >containers/list
	cat >containers/web <<-JSON
		{"Id": "$id", "Name": "/shop-web-1", "Image": "sha256:$id", "Created": "$now", "State": {"Status": "running", "StartedAt": "$now"},
		"Config": {"Image": "web", "Labels": {"$label.project": "shop", "$label.service": "web", "$label.oneoff": "False",
		"$label.config-hash": "$id", "$label.project.working_dir": "$PWD/shop", "$label.project.config_files": "$PWD/shop/compose.yaml"}}}
	JSON
	;;
esac
END
cat >$dir/bin/stand-in <<'END'
#!/bin/sh -e
# stand-in start|stop
bin=/srv/cases/compose/bin
if [ "$1" = stop ]; then
	systemctl stop site-docker
	rm /run/docker.sock /run/docker.pid /run/dockerd /usr/local/bin/docker /usr/local/bin/docker-compose
	exit
fi
ln -s $bin/docker $bin/docker-compose /usr/local/bin
ln -s /usr/bin/systemd-socket-activate /run/dockerd # gyrum looks at the name of the process
systemd-run --collect -u site-docker /run/dockerd --accept --inetd -l /run/docker.sock $bin/answer
timeout 120 sh -c 'until grep -q " 00010000 .* /run/docker.sock$" /proc/net/unix; do sleep 0.1; done'
systemctl show -P MainPID site-docker >/run/docker.pid
END
chmod +x $dir/bin/*
$dir/bin/stand-in start
drifts gyrum check --save $at
gyrum show "$(basename $dir/state/runs/0*.json .json)" -o json $at >$dir/check.json
gyrum apply --auto-confirm $at
gyrum show last -o json $at >$dir/apply.json
$dir/bin/stand-in stop

# The scheduled check has reported an edit and a failed unit. The units of the case "schedule" stay installed, and DIR/units has these.
begin alerts <<'END'
  - {type: file, path: DIR/file, content: declared}
  - {type: file, path: DIR/notify, mode: "0755", content: "#!/bin/sh\ncat >DIR/message\n"}
END
printf 'roles: [site]\ncheck_schedule: daily\nnotify: %s\n' $dir/notify >$dir/catalog/catalog.yaml
mkdir /root/aside/units $dir/units
mv /etc/systemd/system/gyrum-schedule.* /root/aside/units
mv /etc/gyrum /root/aside/etc
systemctl daemon-reload
PATH=/srv/cases/ssh/bin:$PATH gyrum ssh apply web-1 --auto-confirm --program-dir /opt/alerts $at
systemctl disable --now gyrum-schedule.timer
systemctl stop gyrum-schedule.service # the timer may have begun a check
systemctl reset-failed
echo edited >$dir/file
systemctl start site-broken
await 'systemctl is-failed site-broken'
systemctl start gyrum-schedule.service
grep site-broken.service $dir/message
grep file:$dir/file $dir/message
systemctl reset-failed site-broken
mv /etc/systemd/system/gyrum-schedule.* $dir/units
mv /root/aside/units/* /etc/systemd/system
rm -rf /etc/gyrum
mv /root/aside/etc /etc/gyrum

# A bootstrap that fetches its catalog claims the directory for it. It has done so since 0.2.0, whose archive lacks the case.
begin fetched <<'END'
  - {type: file, path: DIR/file, content: fetched}
END
tar -C $dir/catalog -czf $dir/catalog.tar.gz .
cp /etc/default/gyrum /root/aside/default
gyrum bootstrap --catalog $dir/catalog.tar.gz --into $dir/into --state-dir $dir/state
cp /root/aside/default /etc/default/gyrum
