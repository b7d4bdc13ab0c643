role: hello
version: 2
resources:
  - {type: package, name: nginx}
  - {type: file, path: /srv/hello/index.html, parents: true, content: "Hello!\n"}
  - type: file
    path: /etc/nginx/conf.d/hello.conf
    content: "server { listen 8080; root /srv/hello; }\n"
  - {type: systemd_unit, name: nginx.service, state: started}
