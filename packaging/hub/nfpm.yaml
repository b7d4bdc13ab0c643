# The Debian package of the hub. packaging/build makes the folder ${ROOT} with its files; see there.
name: gyrum-hub
version: ${VERSION}
version_schema: none
arch: ${ARCH}
section: admin
priority: optional
maintainer: gyrum maintainers <maintainers@gyrum.ai>
description: |-
  fleet server for hosts managed by gyrum
  The hub collects drift reports, shows them in a web UI, and rolls out approved
  changes in waves. Each host verifies signatures against its local list of
  trusted keys, so a compromised hub cannot change it.
depends:
  - systemd
contents:
  - {src: packaging/hub/sysusers.conf, dst: /usr/lib/sysusers.d/gyrum-hub.conf, file_info: {mode: 0644}}
  - {src: "${ROOT}/usr", dst: /usr, type: tree, expand: true}
  - {src: packaging/hub/config.yaml, dst: /etc/gyrum-hub/config.yaml, type: config, file_info: {mode: 0644}}
scripts:
  postinstall: packaging/hub/postinst
  preremove: packaging/hub/prerm
  postremove: packaging/hub/postrm
deb:
  compression: xz
