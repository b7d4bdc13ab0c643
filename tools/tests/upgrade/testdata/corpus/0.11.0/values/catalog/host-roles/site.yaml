role: site
version: 1
description: A home directory without a path, and a loop that repeats a declaration.
values:
  people: [ann, bob]
resources:
  - for_each: ${values.people}
    resources:
      - {type: group, name: team}
      - {type: user, name: "${each:value}", groups: [team], create_home: true}
