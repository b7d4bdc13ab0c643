name: web-1
roles: [mail]
