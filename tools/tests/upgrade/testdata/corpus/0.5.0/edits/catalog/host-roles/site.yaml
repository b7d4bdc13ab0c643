role: site
version: 1
description: The modes of a tree, and changes that no service tests.
resources:
  - {type: directory, path: /SITE/tree, owner: "UID", group: "GID", recursive: true, file_mode: "0640", executable_mode: "0750", directory_mode: "0710", test_readers: false}
  - {type: file, path: /SITE/new, content: "new\n", owner: "UID", group: "GID", test_readers: false}
  - {type: env, path: /SITE/env, vars: {PORT: "8080"}, owner: "UID", group: "GID", test_readers: false}
  - {type: line, path: /SITE/app.conf, key: port, line: port=8080, match: ^port=, test_readers: false}
  - {type: setting, path: /SITE/app.ini, format: ini, section: main, key: workers, value: 4, test_readers: false}
  - {type: symlink, path: /SITE/link, target: /SITE/new, test_readers: false}
