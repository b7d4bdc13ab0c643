role: site
version: 1
description: A role without values has texts that look like placeholders.
resources:
  - {type: file, path: /SITE/copied, source: copied, owner: "UID", group: "GID"}
  - {type: file, path: /SITE/inline, content: "{{.values.x}}", owner: "UID", group: "GID"}
