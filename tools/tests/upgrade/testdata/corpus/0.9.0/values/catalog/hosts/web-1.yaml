name: web-1
labels: {env: prod, site: fra}
roles: [site]
values:
  host: {public: true}
