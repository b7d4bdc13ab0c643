name: web-1
roles: [site]
address: 192.0.2.1
labels: {site: fra}
values:
  site:
    users: [{name: ann}, {name: bob, shell: /bin/sh}]
drop_values:
  site:
    sites: [test.example]
