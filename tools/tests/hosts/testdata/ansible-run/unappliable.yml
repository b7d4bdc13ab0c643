# The delegated task is not converted, so the command that needs its file fails in the second copy.
- hosts: web
  tasks:
    - copy: {dest: /etc/token, content: "{{ inline_token }}", mode: "0600"}
    - copy: {dest: /srv/licence, content: a}
      delegate_to: localhost
    - name: Register
      shell: cp /srv/licence /etc/ready || { echo no licence for $(cat /etc/token) >&2; exit 3; }
      args: {creates: /etc/ready}
    - copy: {dest: /etc/held-back, content: a}
