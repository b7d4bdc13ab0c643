roles: [mail]
