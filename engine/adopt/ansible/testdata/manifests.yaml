role: web
version: 1
description: A web server.
resources:
  - {type: package, name: nginx}
  - type: file
    path: /etc/nginx/conf.d/site.conf
    content: |
      # port 8080keepalive on; # True
    mode: "0640"
    validate: nginx -t -c /etc/nginx/conf.d/site.conf
  # Not converted (tasks/main.yml:5): a loop
  # loop.j2: a template uses {% for %}.
  - type: file
    path: /srv/www/page
    content: |
      hello
    owner: www-data
  # Its content seems to have a secret. Store it on the host in /etc/gyrum/secrets/web-secret.
  - type: file
    path: /etc/nginx/secret
    content: {secret_ref: "file:/etc/gyrum/secrets/web-secret"}
    mode: "0600"
  - {type: symlink, path: /srv/link, target: /srv/www}
  # Not converted (tasks/more.yml:2): file
  # it changes everything below a directory.
  # gyrum writes different markers around the block. Remove the block that Ansible wrote.
  - type: line
    path: /etc/hosts.allow
    key: block-a
    block: |
      a
      b
  - type: systemd_unit
    name: nginx.service
    state: started
    enabled: true
    restart_on:
      - file:/etc/nginx/conf.d/site.conf
    reload_on:
      - file:/srv/www/page
role: site
version: 1
description: What the playbook site.yml sets up itself.
resources:
  # Not converted: the role in line 7: the directory of missing was not found beside the playbook
  - {type: package, name: curl}
  - {type: package, name: tree}
  - {type: user, name: ann, shell: /bin/bash}
  - {type: membership, user: ann, group: adm}
  - {type: directory, path: /home/ann, owner: ann, group: ann}
  - {type: user, name: bob, shell: /bin/bash}
  - {type: membership, user: bob, group: adm}
  - {type: directory, path: /home/bob, owner: bob, group: bob}
  - type: file
    path: /etc/cron.d/clean
    content: |
      # clean up
      5 3 * * * root /usr/local/bin/clean
  - {type: line, path: /etc/security/limits.conf, key: hard-core-0, line: '* hard core 0', match: ^\* hard core}
  - {type: command, id: 'command:usr-bin-other', run: /usr/bin/other, creates: /srv/x}
  - {type: command, id: 'command:usr-bin-make-it', run: /usr/bin/make-it, creates: /srv/made}
  # Not converted (site.yml:23): always
  # it has no creates, so nothing shows whether it has to run.
  # Not converted (site.yml:28): who knows
  # its condition cannot be evaluated: the variable something is not known.
  # Not converted (site.yml:31): elsewhere
  # it uses delegate_to.
