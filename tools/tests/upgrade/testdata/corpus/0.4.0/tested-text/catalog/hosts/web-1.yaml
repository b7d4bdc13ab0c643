name: web-1
roles: [site]
values:
  site: {a: no}
