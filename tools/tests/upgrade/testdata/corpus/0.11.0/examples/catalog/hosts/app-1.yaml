name: app-1
description: An application server.
roles: [app]
address: 192.0.2.2
labels: {site: example}
