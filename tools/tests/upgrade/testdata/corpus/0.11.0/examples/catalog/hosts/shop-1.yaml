name: shop-1
roles: [shop]
values:
  shop:
    sites: {shop.example: {}, static.example: {php: false}}
    deploy_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJfkNV4OS33ImTXvorZr72q4v5XhVEQKfvqsxOEJ/XaR ann
