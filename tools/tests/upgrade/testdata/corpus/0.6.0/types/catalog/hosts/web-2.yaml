name: web-2
roles: [site]
notify: never
