mkdir -p /srv/only/data
printf '[Service]\nExecStart=sleep infinity\n' >/etc/systemd/system/app.service
systemctl daemon-reload
systemctl start app
