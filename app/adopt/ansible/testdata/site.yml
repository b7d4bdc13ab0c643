- hosts: all
  vars:
    port: 8080
    packages: [curl, tree]
  roles:
    - web
    - {role: missing}
  tasks:
    - name: tools
      apt: {name: "{{ packages }}", state: present, update_cache: yes}
    - name: the people
      user: {name: "{{ item }}", groups: adm, append: yes, shell: /bin/bash}
      loop: [ann, bob]
    - name: a job
      cron: {name: clean up, minute: "5", hour: "3", job: /usr/local/bin/clean, cron_file: clean}
    - name: a limit
      lineinfile: {path: /etc/security/limits.conf, regexp: '^\* hard core', line: '* hard core 0'}
    - name: only where it is needed
      command: /usr/bin/other creates=/srv/x
    - name: make it
      command: /usr/bin/make-it
      args: {creates: /srv/made}
    - name: always
      shell: date >> /tmp/x
    - name: not on Debian
      yum: name=httpd
      when: ansible_os_family == 'RedHat'
    - name: who knows
      apt: name=nginx
      when: something.changed
    - name: elsewhere
      copy: {src: x, dest: /x}
      delegate_to: other
