role: t
version: 1
resources:
  - {type: user, name: a, home: /home/a, create_home: true}
  - {type: user, name: b, create_home: false}
  - {type: user, name: c, create_home: true}
  - {type: user, name: d, create_home: true, system: false}
  - {type: user, name: e, create_home: false, system: true}
  - {type: file, path: /srv/a/f, content: x, parents: true}
  - {type: directory, path: /srv/b/d, parents: true}
