- apt: {name: "{{ server }}"}
- name: configuration
  template: {src: site.conf.j2, dest: /etc/nginx/conf.d/site.conf, mode: 0640, validate: "nginx -t -c %s"}
  notify: restart web
- name: a loop
  template: {src: loop.j2, dest: /etc/nginx/loop}
- name: a file
  copy: {src: page, dest: /srv/www/, owner: www-data}
  notify: reload web
- name: a password
  copy: {content: "password = hunter2hunter2\n", dest: /etc/nginx/secret, mode: "0600"}
- include_tasks: more.yml
  when: port == 8080 and server is defined
- service: {name: "{{ server }}", state: started, enabled: yes}
