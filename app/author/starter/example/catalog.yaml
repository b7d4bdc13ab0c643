# yaml-language-server: $schema=schemas/catalog.v1.json
# Let an apply remove what you delete from a role. Packages, data and whole roles are left to gyrum cleanup.
prune: true
# Let hosts that are managed with gyrum ssh check themselves: hourly, daily or weekly. gyrum ssh status shows the result.
# check_schedule: daily
# All roles of this catalog. Each of them has a manifest in host-roles/.
roles: [host, hello]
# Roles that every host has, besides the base role `host`. A host record can deactivate them.
defaults: []
