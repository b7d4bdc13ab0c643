role: mail
version: 1
description: Only the instance of Postfix lists its file.
resources:
  - {type: package, name: postfix}
  - {type: file, path: /etc/postfix/main.cf, content: "myhostname = web-1\n"}
  - {type: systemd_unit, name: postfix.service, state: started, enabled: true}
  - {type: systemd_unit, name: postfix@-.service, state: started, restart_on: ["file:/etc/postfix/main.cf"]}
