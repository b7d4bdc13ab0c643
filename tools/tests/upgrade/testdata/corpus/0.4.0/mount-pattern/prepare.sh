mkdir -p /srv/app/data /srv/spare/disk
printf x >/srv/app/conf
for name in app reader idle; do
	printf '[Service]\nExecStart=sleep infinity\nExecReload=true\n' >/etc/systemd/system/$name.service
done
systemctl daemon-reload
systemctl start app reader
