role: site
version: 1
description: Locked accounts, and privileges without a space after the comma.
resources:
  - {type: mysql_user, name: former, host: localhost, locked: true}
  - {type: mysql_user, name: shop, host: localhost, locked: false, grants: ["SELECT,INSERT ON shop.*"]}
