role: hello
version: 2
description: A web page that nginx serves on port 8080.
resources:
  - type: package
    name: nginx
  - type: directory
    path: /srv/hello
  - type: file
    path: /srv/hello/index.html
    content: |
      Hello!
      This file is managed by gyrum.
  - type: file
    path: /etc/nginx/conf.d/hello.conf
    content: |
      server { listen 8080; root /srv/hello; }
  - type: systemd_unit
    name: nginx.service
    state: started
    enabled: true
    restart_on: ["file:/etc/nginx/conf.d/hello.conf"]
    validate: nginx -t
