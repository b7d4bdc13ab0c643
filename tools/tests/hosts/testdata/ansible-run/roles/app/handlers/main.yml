- name: Count lines
  shell: wc -l </srv/app/conf/app.conf >/srv/app/lines
  listen: configuration changed
- name: Restart app
  systemd: {name: app, state: restarted}
  listen: configuration changed
