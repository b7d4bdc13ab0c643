role: host
version: 1
description: Shared values.
values:
  domain: example.org
  port: 8443
  admins: [ann, bob]
resources: []
