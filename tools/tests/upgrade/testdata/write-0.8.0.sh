# write.sh sources this file for 0.8.0 and later releases, after write-0.7.0.sh.
# shellcheck shell=sh disable=SC2086,SC2154 # begin sets $dir, and several flags in $at

# The catalog has dropped a membership, and a user's group and password. All still work.
begin granted <<'END'
  - {type: user, name: granted, groups: [site], password: {secret_ref: "file:DIR/hash"}}
  - {type: membership, user: daemon, group: site}
END
(umask 077 && printf "\$6\$fixture\$%086d" 0 >$dir/hash)
gyrum apply --auto-confirm $at
redeclare 's/, groups.*/}/; /membership/d'
gyrum apply --auto-confirm $at

# The catalog has taken over an edit, and has then dropped the file.
begin dropped <<'END'
  - {type: file, path: DIR/file, content: stays}
  - {type: file, path: DIR/edited, content: first}
END
gyrum apply --auto-confirm $at
printf second >$dir/edited
redeclare s/first/second/
gyrum apply --auto-confirm $at
redeclare '/edited/d; s/stays/changed/'
gyrum apply --auto-confirm $at

# Neither an apply nor its undo is confirmed, because the controller dies before each new login.
begin undoing <<'END'
  - {type: directory, path: DIR/tree, state: absent, force: true}
  - {type: user, name: restored, shell: /bin/false}
END
useradd -s /bin/sh restored
mkdir $dir/bin $dir/tree
echo kept >$dir/tree/file
cat >$dir/bin/ssh <<END
#!/bin/sh
if grep -qs "\$FATAL" $dir/state/unconfirmed.json; then $kill; exit 255; fi
exec /srv/cases/ssh/bin/ssh "\$@"
END
chmod +x $dir/bin/ssh
for step in apply:ended_at undo:restored; do
	killed env PATH="$dir/bin:$PATH" FATAL=${step#*:} SSH_CONNECTION='127.0.0.1 50000 127.0.0.1 22' \
		gyrum ssh ${step%:*} web-1 --auto-confirm --program-dir /opt/uploads $at
	await "! pgrep -f '^/opt/uploads/'"
done

# A rollout has updated shop and broken blog. Only the update of shop was undone. A local patch has
# then updated shop again, held back wiki and found it down.
begin projects </dev/null
mkdir $dir/bin $dir/containers $dir/tags
for project in shop blog wiki; do
	mkdir $dir/$project
	printf 'name: %s\nservices: {web: {image: %s}}\n' $project $project >$dir/$project/compose.yaml
	printf %064d 1 >$dir/tags/$project
	echo "  - {type: compose, path: $dir/$project}" >>$dir/catalog/host-roles/site.yaml
done

# Unlike that of the case "compose", this stand-in for Docker has a container for each project.
sed s,cases/compose,cases/projects, /srv/cases/compose/bin/stand-in >$dir/bin/stand-in
cat >$dir/bin/answer <<'END'
#!/bin/sh
cd /srv/cases/projects/containers
path=$(sed -n '1s/^GET \([^ ]*\) .*/\1/p; /^\r$/q')
printf 'HTTP/1.0 200 OK\r\n\r\n'
case $path in
/containers/json*) echo "[$(grep -rho '{"Id": "[^"]*"' . | sed 's/$/}/' | paste -sd ,)]" ;;
*) grep -rh "$(echo "$path" | cut -d / -f 3)" . ;;
esac
END
cat >$dir/bin/docker <<'END'
#!/bin/sh
cd /srv/cases/projects
for name; do :; done
project=${name%%[@:]*}
case $1 in
inspect) echo "[$(for id; do grep -rh "\"Id\": \"$id" containers; done | tr '\n' ,) {}]" ;;
pull) [ $project != wiki ] && printf %064d 2 >tags/$project ;;
tag) printf %s "${3#sha256:}" >tags/$project ;;
image)
	id=${name##*:}
	[ ! -e "tags/$name" ] || id=$(cat "tags/$name")
	echo "{\"ID\": \"sha256:$id\", \"RepoDigests\": [\"shop@sha256:$id\", \"blog@sha256:$id\"]}"
	;;
esac
END
cat >$dir/bin/docker-compose <<'END'
#!/bin/sh
project=$(echo "$PWD $*" | grep -oE 'shop|blog|wiki' | head -n 1)
cd /srv/cases/projects
case " $* " in
*" config "*) cat $project/compose.yaml ;;
*" up "*)
	image=$(cat tags/$project)
	id=$(echo $project $image | sha256sum | cut -c-64)
	now=$(date -u +%FT%T.%NZ)
	label=com.docker.compose
	status='"running"'
	case $project$image in blog*2) status='"exited", "ExitCode": 1' ;; esac
	paste -s >new <<-JSON
		{"Id": "$id", "Name": "/$project-web-1", "Image": "sha256:$image", "Created": "$now",
		"State": {"Status": $status, "StartedAt": "$now"}, "Config": {"Image": "$project", "Labels": {
		"$label.project": "$project", "$label.service": "web", "$label.oneoff": "False", "$label.config-hash": "$id",
		"$label.project.working_dir": "$PWD/$project", "$label.project.config_files": "$PWD/$project/compose.yaml"}}}
	JSON
	mv new containers/$project
	;;
esac
END
chmod +x $dir/bin/*

$dir/bin/stand-in start
gyrum apply --auto-confirm $at
rm -rf /root/.local/state/gyrum
if remote patch web-1 --images --auto-confirm --undo-on never; then exit 1; fi
gyrum undo last --project shop --auto-confirm $at
sed -i s/running/exited/ $dir/containers/wiki
if gyrum patch --images --project shop --project wiki --auto-confirm $at; then exit 1; fi
gyrum show last -o json $at >$dir/patch.json
gyrum history -o json $at >$dir/history.json
$dir/bin/stand-in stop
