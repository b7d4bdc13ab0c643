# The Debian package. packaging/build makes the folder ${ROOT} with its files; see there.
name: gyrum
version: ${VERSION}
version_schema: none
arch: ${ARCH}
section: admin
priority: optional
maintainer: gyrum maintainers <maintainers@gyrum.ai>
description: |-
  declarative configuration management for Linux hosts
  gyrum compares packages, files, services and users with a catalog of YAML
  manifests. It reports drift, applies only confirmed plans, and logs every
  change.
recommends:
  - git
contents:
  - {src: "${ROOT}/usr", dst: /usr, type: tree, expand: true}
  - {src: packaging/etc/default/gyrum, dst: /etc/default/gyrum, type: config, file_info: {mode: 0644}}
  - {src: packaging/etc/needrestart/conf.d/gyrum.conf, dst: /etc/needrestart/conf.d/gyrum.conf, type: config, file_info: {mode: 0644}}
scripts:
  preinstall: packaging/scripts/preinst
  postinstall: packaging/scripts/postinst
  preremove: packaging/scripts/prerm
  postremove: packaging/scripts/postrm
deb:
  compression: xz
