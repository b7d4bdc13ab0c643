roles: [site]
undo_on: outage
prune: true
check_schedule: hourly
fail_on_problems: true
notify: /usr/local/sbin/notify
