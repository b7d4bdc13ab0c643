name: web-2
labels: {env: test}
roles: [banner]
