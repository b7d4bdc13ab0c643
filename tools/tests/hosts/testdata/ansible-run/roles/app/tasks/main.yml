- file: {path: /srv/app/conf, state: directory, owner: app, mode: "0750"}
- name: Configure with {{ inline_token }}
  template: {src: app.conf.j2, dest: /srv/app/conf/app.conf, group: app, mode: "0640"}
  notify: configuration changed
- copy: {dest: "{{ item.path }}", content: "{{ item.text }}"}
  loop:
    - {path: /etc/private, text: "{{ ('me:' + db_password) | b64encode }}"}
    - path: /etc/systemd/system/app.service
      text: |
        [Service]
        ExecStartPre=/bin/cp /srv/app/conf/app.conf /run/loaded
        ExecStart=/bin/sleep infinity
        [Install]
        WantedBy=multi-user.target
- copy: {src: tree, dest: /srv/app, owner: app}
- file: {src: /srv/app/tree, dest: /srv/app/current, state: link}
- name: Initialize
  command: touch first a|b chdir=/srv/app creates=first
- stat: {path: /srv/app/seeded}
  register: seeded
- copy: {dest: /srv/app/seeded, content: first}
  when: not seeded.stat.exists
- systemd: {name: app, state: started, enabled: true}
