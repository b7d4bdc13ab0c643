role: site
version: 1
description: MariaDB, and the grants of PostgreSQL on single objects and functions.
resources:
  - {type: mysql_database, name: shop, character_set: utf8mb4, collation: utf8mb4_unicode_ci}
  - {type: mysql_database, name: blog}
  - {type: mysql_database, name: old, state: absent, force: true}
  - {type: mysql_user, name: shop, host: localhost, password: {secret_ref: "file:/etc/gyrum/secrets/token"}, grants: ["ALL ON shop.*"]}
  - {type: mysql_user, name: prometheus, host: localhost, socket: true, grants: ["PROCESS, REPLICATION CLIENT ON *.*"]}
  - {type: mysql_user, name: old, host: "%", state: absent}
  - {type: postgres_grant, role: reader, database: shop, schema: public, objects: functions, privileges: [EXECUTE]}
  - {type: postgres_grant, role: writer, database: shop, schema: public, objects: "table:orders", privileges: [INSERT]}
  - {type: postgres_grant, role: writer, database: shop, schema: public, objects: "sequence:orders_id_seq", privileges: [USAGE]}
  - {type: postgres_grant, role: writer, database: shop, schema: public, objects: "function:total", privileges: [EXECUTE]}
