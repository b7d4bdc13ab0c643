role: host
version: 1
description: Shared values.
values:
  domain: ""
  public: false
  admins: []
  limits: {workers: 1, files: 256}
resources: []
