name: data
roles: [data]
