name: shop-2
roles: [shop]
values:
  shop:
    port: 8443
    sites: {blog.example: {}}
    redis_memory: 128mb
    backup_at: "03:30"
    deploy_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJfkNV4OS33ImTXvorZr72q4v5XhVEQKfvqsxOEJ/XaR ann
