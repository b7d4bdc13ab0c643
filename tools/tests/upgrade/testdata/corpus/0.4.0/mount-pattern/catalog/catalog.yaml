roles: [app, spare]
