role: host
version: 1
description: The base role. Every role can read its values, also those of other hosts.
values:
  domain: ~
  subdomain: ~
  private_address: ~
  admins:
    "*": {key: ~}
constraints:
  domain: {kind: dns_name}
  subdomain: {kind: dns_name}
  private_address: {kind: ip_address}
  admins: {min_length: 1, keys: {kind: account_name}}
resources: []
