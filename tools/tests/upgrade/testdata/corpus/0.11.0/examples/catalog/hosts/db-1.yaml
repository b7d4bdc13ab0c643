name: db-1
description: The application's database, behind a pooler.
roles: [db_firewall, db]
address: 192.0.2.1
labels: {site: example}
