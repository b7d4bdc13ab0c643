name: app-2
description: An application server.
roles: [app]
address: 192.0.2.3
labels: {site: example}
