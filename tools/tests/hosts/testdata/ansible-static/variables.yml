- hosts: web
  gather_subset: [min]
  vars:
    base: &base {port: 80, host: a}
    merged: {port: 8443, <<: *base}
    rules: {permit: 1, deny: 2}
    raw: !unsafe "{{ kept }}"
    scalars: [1e3, 0o17, 08, 010, 1_000, yEs, y, 1.50, !!str 010]
    p5: play
    p6: play
  pre_tasks:
    - include_vars: early.yml
    - set_fact: {p1: fact, p2: fact}
    - shell: echo pre >> /srv/t/order; touch /srv/t/pre creates=/srv/t/pre
  roles:
    - {role: web, p1: parameter}
    - app
    - app
  tasks:
    - shell: echo tasks >> /srv/t/order; touch /srv/t/tasks creates=/srv/t/tasks
    - set_fact: {allowed: "{{ allowed | default([]) + [item] }}"}
      loop: [ann, bob, cy]
    - when: once is not defined
      block:
        - set_fact: {once: first}
        - set_fact: {once: second}
    - template: {src: values.j2, dest: /srv/t/}
    - template: {src: crlf.j2, dest: /srv/t/script, mode: "u=rwx,go="}
