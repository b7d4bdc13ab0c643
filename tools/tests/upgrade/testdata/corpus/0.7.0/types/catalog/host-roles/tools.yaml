role: tools
version: 1
description: A package that leaves recommends to another role.
resources:
  - {type: package, name: with-conf}
