- hosts: web
  tasks:
    - user: {name: ann}
    - user: {name: deploy, home: /srv/apps/deploy}
    - user: {name: upload}
    - user: {name: tree}
    - command: touch /home/ann/ready
      args: {creates: /home/ann/ready}
    - group: {name: web}
    - file: {path: /home/ann, state: directory, mode: "0750"}
    - file: {path: /srv/apps/deploy, state: directory, group: web, mode: "0710"}
    - file: {path: /home/upload, state: directory, owner: root, group: root}
    - file: {path: /home/tree, state: directory, owner: tree, group: adm, recurse: true}
