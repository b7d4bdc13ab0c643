# write.sh sources this file for 0.7.0 and later releases, after write-0.6.0.sh, whose stand-in for Docker it uses.

# Two catalogs share a state directory. Each has made one file.
begin owners <<'END'
  - {type: file, path: DIR/shared, content: shared}
  - {type: file, path: DIR/shop, content: made}
END
printf 'id: shop\nroles: [site]\nprune: true\n' >$dir/catalog/catalog.yaml
cp -r $dir/catalog $dir/other
sed -i s/shop/blog/ $dir/other/catalog.yaml $dir/other/host-roles/site.yaml
gyrum apply --auto-confirm $at
gyrum apply --auto-confirm --catalog $dir/other --state-dir $dir/state
gyrum history -o json $at >$dir/history.json

# An apply has pruned a running unit, and its successor has failed, so a further run has started the unit again.
begin returned <<'END'
  - {type: file, path: DIR/file, content: stays}
  - {type: file, path: /etc/systemd/system/site-returned.service, content: "[Service]\nExecStart=sleep infinity\n"}
  - {type: systemd_unit, name: site-returned.service, state: started}
END
printf 'roles: [site]\nprune: true\n' >$dir/catalog/catalog.yaml
gyrum apply --auto-confirm $at
redeclare /site-returned/d
printf '[Service]\nType=exec\nExecStart=/missing\n' >/etc/systemd/system/site-successor.service
systemctl daemon-reload
echo '  - {type: systemd_unit, name: site-successor.service, state: started}' >>$dir/catalog/host-roles/site.yaml
if gyrum apply --auto-confirm $at; then exit 1; fi
systemctl is-active site-returned
systemctl stop site-returned
systemctl reset-failed
grep -q '"returns"' $dir/state/runs/*.jsonl
gyrum history -o json $at >$dir/history.json

# A patch has replaced the image 1 with the image 2.
begin images <<'END'
  - {type: file, path: DIR/shop/compose.yaml, parents: true, content: "name: shop\nservices: {web: {image: web}}\n"}
  - {type: compose, path: DIR/shop}
END
cp -r /srv/cases/compose/bin /srv/cases/compose/tag $dir
sed -i s,cases/compose,cases/images, $dir/bin/*
mkdir $dir/containers
echo '[]' >$dir/containers/list
$dir/bin/stand-in start
gyrum apply --auto-confirm $at
gyrum patch --images --auto-confirm $at
grep "\"Image\": \"sha256:$(printf %064d 2)\"" $dir/containers/web
gyrum show last -o json $at >$dir/patch.json
$dir/bin/stand-in stop
