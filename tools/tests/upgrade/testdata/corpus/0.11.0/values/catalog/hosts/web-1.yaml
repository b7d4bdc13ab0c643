name: web-1
roles: [site]
