role: site
version: 1
description: The types and fields of 0.5.0, apart from those for databases.
resources:
  - {type: swap, path: /srv/swapfile, size: 64M, priority: 10}
  - {type: swap, path: /srv/old-swapfile, state: absent}
  - {type: kernel_module, name: nbd, options: [nbds_max=4]}
  - {type: kernel_module, name: usb-storage, blocked: true}
  - {type: acl, path: /srv/uploads, entries: ["user:daemon:rwx", "group:adm:r-x", "group::r-x"], default: ["group:adm:r-x"]}
  - {type: acl, path: /srv/app.log, entries: ["user:daemon:r--", "mask::r--"]}
  - {type: debconf, package: postfix, question: postfix/main_mailer_type, value: Internet Site}
  - {type: debconf, package: slapd, question: slapd/password1, password: {secret_ref: "file:/etc/gyrum/secrets/token"}}
  - {type: alternative, name: tool, choice: /bin/false}
  - {type: mount, path: /srv/later, device: tmpfs, fstype: tmpfs, options: [size=16M], next_boot: true}
  - {type: package, name: local, deb: /srv/local.deb, sha256: abababababababababababababababababababababababababababababababab}
  - {type: git, path: /srv/app, url: "https://git.example.org/app.git", ref: main, commit: 3f786850e387550fdab836ed7e6dc881de23001b}
  - type: apt_source
    path: /etc/apt/sources.list.d/example.sources
    uris: ["https://apt.example.org/debian"]
    suites: [bookworm]
    components: [main]
    key: key.asc
    key_url: https://apt.example.org/key.asc
    key_sha256: 1500c1f56fa9e26b9b8f42452a553675796ade0807cdce11975eb98170b3a570
  - {type: download, path: /srv/tool, url: "https://example.org/tool", sha256: abababababababababababababababababababababababababababababababab, test_readers: false}
  - {type: file, path: /etc/systemd/system/app.service, content: "[Service]\nExecStart=/bin/sleep infinity\n"}
  - {type: systemd_unit, name: app.service, state: started, restart_on: ["mount:/srv/cache"]}
  - {type: mount, path: /srv/cache, device: tmpfs, fstype: tmpfs}
