roles: [site]
