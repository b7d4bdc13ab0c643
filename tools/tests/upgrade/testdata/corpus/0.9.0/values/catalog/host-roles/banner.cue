package banner

host: _

role:        "banner"
version:     1
description: "A shared value in CUE."
resources: [{type: "file", path: "/SITE/banner", content: host.values.domain, owner: "UID", group: "GID"}]
