name: prod-1
roles: [lb, monitoring]
labels: {env: production}
values:
  host:
    private_address: 10.0.0.11
