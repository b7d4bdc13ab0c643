# Roles to copy. `gyrum validate --catalog examples` validates them; the tests on real hosts
# apply them from Debian's own packages.
roles: [edge, lb, app, db, db_firewall, hello, web, shop, nginx, docker, sshd, hardening, node_exporter]
# The hosts of a site have the same web sites.
groups:
  - where: {site: fra}
    values:
      web:
        sites:
          shop.example: {root: /srv/shop}
          blog.example: {root: /srv/blog}
  - where: {site: ams}
    values:
      web:
        sites:
          docs.example: {root: /srv/docs}
  # Commit the directory app to a repository of your own, and name it here.
  - where: {site: example}
    values:
      app:
        url: https://git.example.org/app.git
        commit: "0123456789abcdef0123456789abcdef01234567"
