id: shop
roles: [site, tools]
