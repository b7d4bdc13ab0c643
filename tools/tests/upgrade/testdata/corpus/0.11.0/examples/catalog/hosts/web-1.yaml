name: web-1
roles: [web]
labels: {site: fra}
values: {web: {port: 8443}}
