- hosts: web
  gather_facts: false
  tasks:
    - {name: Address, command: hostname -I, changed_when: false}
    - copy: {dest: /etc/route, content: "{{ lookup('pipe', 'hostname -I') }}"}
    - {name: Libraries, command: ldconfig, changed_when: false}
    - {name: Once, copy: {dest: /etc/leader, content: "{{ ansible_play_hosts }}"}, run_once: true}
    - {name: First password, user: {name: bob, password: "$6$salt$hash", update_password: on_create}}
    - {name: Rule for a running ufw, ufw: {rule: allow, port: "82"}}
