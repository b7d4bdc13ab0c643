- hosts: web
  gather_facts: false
  tasks:
    - copy: dest=/srv/t/private content='OPTS="-4"\nyes "x"'
      notify: count
    - copy: dest=/srv/t/word content=yes
    - copy: {src: early.yml, dest: /srv/t/new/dir/, owner: daemon}
    - file: {path: /srv/t/spool, state: directory}
    - file: {path: /srv/t/a/b/c, state: directory, mode: 0750, group: adm}
    - file: {path: /srv/t/tree, state: absent}
    - file: {path: /srv/t/junk, state: absent}
    - file: {path: /srv/t/link, src: /srv/t/word, state: link}
    - lineinfile: {path: /srv/t/lines, regexp: ^a=, line: a=2, mode: "0640"}
    - lineinfile: {path: /srv/t/lines, regexp: ^b=, line: a=2, state: absent}
    - lineinfile: {path: /srv/t/made/lines, line: x, create: yes, owner: daemon}
    - group: name=team gid=2346
    - user: name=ann uid=2345 groups=team append=y
    - user: {name: old, groups: ""}
    - user: {name: svc, system: true, home: /srv/t/svc, shell: /bin/false}
    - file: {path: /srv/t/svc/state, state: touch, owner: svc}
    - shell: echo {a,b} > braces executable=/bin/bash chdir=/srv/t creates=braces
    - command: touch "two words" ? a;b chdir=/srv/t creates="two words"
    - command: mv stale fresh chdir=/srv/t removes=stale
  handlers:
    - {name: count, shell: wc /srv/t/private >> /srv/t/count}
