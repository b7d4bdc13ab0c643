- hosts: web
  tasks:
    - user: {name: ann, shell: /bin/bash, generate_ssh_key: true, ssh_key_type: ed25519}
    - authorized_key:
        user: ann
        key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJfkNV4OS33ImTXvorZr72q4v5XhVEQKfvqsxOEJ/XaR ann@laptop
    - cron: {name: report, user: ann, minute: "5", job: 'date +\%F >/tmp/report'}
    - cron: {name: tidy, cron_file: tidy, user: root, special_time: daily, job: /bin/true}
    - cron: {name: MAILTO, env: true, job: ops@example.com}
    - cron: {name: warm, special_time: reboot, job: /bin/true warm}
    - ini_file: {path: /etc/app.ini, section: web, option: port, value: "{{ port }}"}
    - sysctl: {name: net.core.somaxconn, value: "{{ port }}"}
    - blockinfile: {path: /etc/hosts, block: "10.0.0.5 db"}
    - mount: {path: /mnt/live, src: tmpfs, fstype: tmpfs, opts: size=1m, state: mounted}
    - mount: {path: /mnt/later, src: tmpfs, fstype: tmpfs, state: present}
    - pam_limits: {domain: ann, limit_type: soft, limit_item: nofile, value: "512"}
    - ufw: {rule: allow, port: "22", proto: tcp}
    - ufw: {rule: allow, port: "23", proto: tcp, delete: true}
    - ufw: {state: enabled, policy: deny}
    - systemd: {name: sleep.target, masked: true}
    - service_facts:
    - copy: {dest: /etc/saw-cron, content: "yes"}
      when: ansible_facts.services['cron.service'].state == 'running'
    - copy: {dest: /etc/site.conf, content: "listen {{ port }};\nname {{ inventory_hostname }};\n"}
    - copy: {dest: /etc/db.conf, content: "app {{ lookup('password', '/play/db') }}", mode: "0600"}
