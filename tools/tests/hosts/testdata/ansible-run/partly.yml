- hosts: web
  gather_facts: false
  tasks:
    - name: Drain
      command: touch /srv/drained
      delegate_to: lb
    - name: Call an API
      test.own.api:
    - name: Grant access
      shell: echo text >/srv/shared && setfacl -m u:daemon:r /srv/shared
    - name: Invisible
      command: systemctl set-environment A=1
    - name: Secret name
      command: touch /srv/{{ inline_token }}
    - name: Random
      shell: head -c 16 /dev/urandom >/srv/seed creates=/srv/seed
    - lineinfile: {path: /etc/issue, line: more, backup: true}
    - shell: rm -r /etc/skel; mkdir /etc/skel
    - copy: {dest: /srv/clients, content: "allow {{ clients | first }}"}
