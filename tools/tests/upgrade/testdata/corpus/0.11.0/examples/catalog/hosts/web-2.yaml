name: web-2
roles: [web]
labels: {site: fra}
