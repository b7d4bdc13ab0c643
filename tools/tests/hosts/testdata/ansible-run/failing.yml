- hosts: web
  gather_facts: false
  tasks:
    - name: Give up
      fail: {msg: "rejected {{ db_password }}"}
