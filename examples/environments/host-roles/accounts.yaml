role: accounts
version: 1
description: An account for each administrator.
values: {}
resources:
  - for_each: host:values.admins
    resources:
      - type: user
        name: ${each:key}
        comment: ${each:key}@${host:values.domain}
        shell: /bin/bash
        home: /home/${each:key}
        create_home: true
      - type: ssh_key
        user: ${each:key}
        name: admin
        key: ${each:value.key}
