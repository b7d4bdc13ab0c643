role: site
version: 1
description: Constraints, optional values, selections, filters and spliced lists.
values:
  port: 8080
  title: it's 5% "d" & \ $more
  ciphers: [a, b]
  sites:
    "*": {proxy: "", aliases: []}
  users: []
constraints:
  port: {kind: port, min: 1024, message: The service does not run as root.}
  sites: {keys: {kind: dns_name}}
  sites.*.proxy: {kind: url, optional: true}
  sites.*.aliases.*: {kind: dns_name}
  users: {fields: {name: ~, uid: ~, shell: /bin/bash}}
  users.*.uid: {kind: integer, min: 1000, optional: true}
selections:
  peers: {role: site, labels: {site: "${host:labels.site}"}}
resources:
  - type: file
    path: /SITE/${host:name}.escaped
    owner: "UID"
    group: "GID"
    content: |
      sql ${value:title|sql}
      standard_sql ${value:title|standard_sql}
      systemd ${value:title|systemd}
      shell ${value:title|shell}
      json ${value:title|json}
      url ${value:title|url}
      slug ${value:title|slug}
  - {type: file, for_each: sites, path: "/SITE/${host:name}-${each:key|slug}.site", template: site.tmpl, owner: "UID", group: "GID"}
  - {type: file, for_each: sites, when: {each:value.proxy: {set: true}}, path: "/SITE/${host:name}.proxy", content: "${each:value.proxy}", owner: "UID", group: "GID"}
  - {type: file, for_each: users, path: "/SITE/${each:value.name}.shell", content: "${each:value.shell}", owner: "UID", group: "GID"}
  - {type: line, for_each: "selection:peers", path: /SITE/backends, key: "${each:value.name}", line: "${each:value.address}:${value:port}"}
  - {type: setting, path: /SITE/app.json, format: json, key: ciphers, value: [first, "${value:ciphers...}"]}
