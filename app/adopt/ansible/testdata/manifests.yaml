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
    owner: keep
    group: keep
  # Not converted (tasks/main.yml:5): a loop
  # loop.j2: a template uses {% for %}. Try adopt --run.
  # Ansible creates missing parents. If this role owns /srv/www, declare it as a directory instead.
  - type: command
    id: command:mkdir-srv-www-f7d2b6
    run:
      - install
      - -d
      - -o
      - www-data
      - /srv/www
    creates: /srv/www
  - type: file
    path: /srv/www/page
    content: |
      hello
    owner: www-data
    mode: keep
    group: keep
  # Its content seems to have a secret. Store it on the host in /etc/gyrum/secrets/web-secret.
  - type: file
    path: /etc/nginx/secret
    content: {secret_ref: "file:/etc/gyrum/secrets/web-secret"}
    mode: "0600"
    owner: keep
    group: keep
  - {type: symlink, path: /srv/link, target: /srv/www}
  # Not converted (tasks/more.yml:2): file
  # it changes everything below a directory; for owner and group, declare a directory with recursive: true. Try adopt --run.
  # Not converted (tasks/more.yml:3): blockinfile
  # converted except for the markers: gyrum writes its own, so remove the block that Ansible wrote. Try adopt --run.
  - type: line
    path: /etc/hosts.allow
    key: block-6971a9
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
  # Not converted: the role in line 7
  # the directory of missing was not found beside the playbook or in roles_path. Try adopt --run.
  - {type: package, name: curl}
  - {type: package, name: tree}
  - {type: user, name: ann, shell: /bin/bash}
  - {type: membership, user: ann, group: adm}
  - type: command
    id: command:home-of-ann
    run: mkhomedir_helper ann 0022 /etc/skel $(sed -n 's/^HOME_MODE//p' /etc/login.defs)
    creates: /home/ann
  - {type: user, name: bob, shell: /bin/bash}
  - {type: membership, user: bob, group: adm}
  - type: command
    id: command:home-of-bob
    run: mkhomedir_helper bob 0022 /etc/skel $(sed -n 's/^HOME_MODE//p' /etc/login.defs)
    creates: /home/bob
  # Not converted (site.yml:14): a job
  # converted except for the name: Ansible replaces an older job of the same name; gyrum only adds this line. Try adopt --run.
  - type: line
    path: /etc/cron.d/clean
    key: clean-up
    line: 5 3 * * * root /usr/local/bin/clean
    create: "0644"
  - {type: line, path: /etc/security/limits.conf, key: hard-core-0, line: '* hard core 0', match: ^\* hard core}
  - {type: command, id: 'command:usr-bin-other', run: [/usr/bin/other], creates: /srv/x}
  - {type: command, id: 'command:usr-bin-make-it', run: [/usr/bin/make-it], creates: /srv/made}
  # Not converted (site.yml:23): always
  # it has no creates, so nothing shows whether it has to run. Try adopt --run.
  # Not converted (site.yml:28): who knows
  # its condition cannot be evaluated: the variable something is not known: the role missing may set it. Try adopt --run.
  # Not converted (site.yml:31): elsewhere
  # it uses delegate_to. Try adopt --run.
