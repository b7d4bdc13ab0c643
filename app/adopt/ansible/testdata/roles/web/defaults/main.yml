port: 80
motto: "port {{ port }}"
keepalive: yes
server: nginx
