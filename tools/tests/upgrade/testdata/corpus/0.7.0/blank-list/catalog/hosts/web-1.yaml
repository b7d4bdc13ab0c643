name: web-1
roles: [site]
values:
  site:
    admins:
    #  - 198.51.100.7
