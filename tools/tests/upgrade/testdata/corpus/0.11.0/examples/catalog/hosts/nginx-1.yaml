name: nginx-1
description: A static site and a reverse proxy.
roles: [nginx]
values:
  nginx:
    sites:
      www.example.org: {aliases: [example.org]}
      app.example.org: {proxy: "http://127.0.0.1:8000"}
