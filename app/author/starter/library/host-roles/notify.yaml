role: notify
version: 2
description: Alerts of the scheduled check, by webhook and mail, and a ping for a dead man's switch.
values:
  # catalog.yaml also needs check_schedule, and notify: /usr/local/sbin/gyrum-notify
  # To send a test message, run gyrum-notify --test on the host.
  # The URL that gets each alert in a POST request, as a reference such as {secret_ref: "age:secrets/webhook.age"}.
  webhook_url: ~
  # text sends the summary as it is, as ntfy expects. slack sends JSON, which Mattermost also accepts.
  webhook_format: text
  # Who gets each alert by mail. The host needs a sendmail that can deliver it, such as that of msmtp-mta or postfix.
  mail_to: []
  # The URL of a dead man's switch, also as a reference. It gets a GET request after each check that has worked.
  heartbeat_url: ~
constraints:
  webhook_url: {kind: secret, optional: true}
  webhook_format: {choices: [text, slack]}
  mail_to.*: {kind: line, pattern: '[A-Za-z0-9_][A-Za-z0-9_.+=-]*(@[A-Za-z0-9.-]+)?', message: Write an address such as ops@example.org or the name of a local user.}
  heartbeat_url: {kind: secret, optional: true}
resources:
  - {type: package, names: [ca-certificates, curl]}
  - {type: directory, path: /etc/gyrum-notify, mode: "0700"}
  - {type: file, when: {webhook_url: {set: true}}, path: /etc/gyrum-notify/webhook-url, mode: "0600", content: "${value:webhook_url}"}
  - {type: file, when: {heartbeat_url: {set: true}}, path: /etc/gyrum-notify/heartbeat-url, mode: "0600", content: "${value:heartbeat_url}"}
  - {type: file, path: /etc/gyrum-notify/settings, mode: "0600", template: settings.tmpl}
  - {type: file, path: /usr/local/sbin/gyrum-notify, mode: "0755", source: gyrum-notify}
  - type: file
    when: {heartbeat_url: {set: true}}
    path: /usr/local/sbin/gyrum-notify-heartbeat
    mode: "0755"
    content: |
      #!/bin/sh
      exec /usr/local/sbin/gyrum-notify --heartbeat
