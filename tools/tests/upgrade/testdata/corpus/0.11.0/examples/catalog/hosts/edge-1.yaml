name: edge-1
description: Terminates TLS for the public names and hands requests to the application.
roles: [edge]
labels: {site: example}
