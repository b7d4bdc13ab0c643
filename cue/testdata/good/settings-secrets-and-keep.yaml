role: t
version: 1
resources:
- {type: file, path: /etc/a, mode: "0600"}
- {type: setting, path: /etc/a, format: ini, key: k, value: 1}
- {type: setting, path: /etc/a, format: ini, section: s, key: k, value: "${secret:db}", secrets: {db: {secret_ref: "exec:db"}}, id: "setting:/etc/a#s.k"}
- {type: line, path: /etc/a, key: k, line: "; a comment"}
- {type: setting, path: /etc/b, format: json, section: [a, b], key: k, value: {c: [0.5, null]}}
- {type: file, path: /etc/c, content: "${secret:db|url}", secrets: {db: {secret_ref: "exec:db"}}, mode: keep, owner: keep}
- {type: directory, path: /srv/d, owner: app, group: keep, recursive: true}
- {type: systemd_unit, name: a.service, state: started, restart_on: ["setting:/etc/a#k", "setting:/etc/a#s.k", "setting:/etc/b#a.b.k"]}
