role: site
version: 1
description: The type compose on a host without Docker, and the new fields and inputs of other types.
backups:
  - {paths: [/opt/shop, /var/backups/shop], exclude: ["*.log"]}
  - {paths: [/var/lib/shop/db], dumped_to: /var/backups/shop}
resources:
  - {type: file, path: /usr/local/sbin/notify, mode: "0755", content: "#!/bin/sh\nexec logger\n"}
  - {type: package, name: with-conf, satisfied_by: [bash]}
  - {type: package, name: plain, satisfied_by: [base-part]}
  - {type: directory, path: /opt/shop}
  - {type: file, path: /opt/shop/shop.yaml, content: "services: {web: {image: web, profiles: [public], restart: unless-stopped}}\n"}
  - {type: file, path: /opt/shop/production.env, content: "STAGE=production\n"}
  - {type: env, path: /opt/shop/exports, vars: {PORT: "8080"}}
  - type: compose
    path: /opt/shop
    name: store
    files: [shop.yaml]
    profiles: [public]
    env_file: production.env
    exports: /opt/shop/exports
    health: {http: "http://127.0.0.1:8080/"}
    undo_with_data: true
  - {type: compose, path: /opt/paused, state: stopped}
  - {type: compose, path: /opt/old, state: absent}
  - {type: group, name: shop, gid: 2000}
  - {type: command, id: "command:announce", run: [/bin/true], run_on: ["group:shop", "compose:/opt/shop"]}
  - type: nftables_table
    name: site
    family: inet
    rules: |
      chain input {
        type filter hook input priority 0; policy drop;
        tcp dport $sshd_ports accept
      }
