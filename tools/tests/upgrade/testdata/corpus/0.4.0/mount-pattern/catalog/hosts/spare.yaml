name: spare
roles: [spare]
