name: staging-1
roles: [lb]
labels: {env: staging}
values:
  host:
    private_address: 10.0.1.11
