name: prod-2
roles: []
labels: {env: production}
values:
  host:
    private_address: 10.0.0.12
