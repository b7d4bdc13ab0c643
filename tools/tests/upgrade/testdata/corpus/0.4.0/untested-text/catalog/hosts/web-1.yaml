name: web-1
roles: [site]
values:
  site: {ssl: {enabled: off}}
