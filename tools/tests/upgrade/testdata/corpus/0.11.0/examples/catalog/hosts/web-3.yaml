name: web-3
roles: [web]
labels: {site: ams}
