role: site
version: 1
description: References to the host in values and defaults, and a secret with the filter raw.
values:
  contact: ~
  port: 80
  stage: ""
  name: ${host:name}.${host:values.domain}
  admins: ${host:values.admins}
  users: [root, "${host:values.admins...}"]
constraints:
  contact: {kind: email}
  port: {kind: port}
resources:
  - {type: file, path: /srv/settings, template: settings.tmpl}
  - type: file
    path: /srv/app.env
    content: "TOKEN=${secret:token|raw}\n"
    secrets: {token: {secret_ref: "file:/etc/gyrum/secrets/token"}}
    mode: "0600"
