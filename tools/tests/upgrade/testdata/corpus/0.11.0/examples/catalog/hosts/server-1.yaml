name: server-1
description: A web server that also runs containers.
roles: [sshd, hardening, nginx, docker, node_exporter]
values:
  sshd:
    key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJfkNV4OS33ImTXvorZr72q4v5XhVEQKfvqsxOEJ/XaR ann
  nginx:
    sites: {www.example.org: {}}
  docker:
    repository: https://download.docker.com/linux/debian
    suite: bookworm
    users: [ops]
    daemon: {log-opts: {max-size: 50m}}
