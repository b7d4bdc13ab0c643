name: lb-1
description: The load balancer.
roles: [lb]
address: 192.0.2.4
labels: {site: example}
