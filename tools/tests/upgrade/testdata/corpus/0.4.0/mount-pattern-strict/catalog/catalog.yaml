roles: [data]
strict: true
