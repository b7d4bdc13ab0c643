name: app
roles: [app]
