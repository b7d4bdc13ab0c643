# Settings of gyrum-hub. Without any, it serves only this machine.
# Restart it after a change: systemctl restart gyrum-hub
#
# The manual is in the package gyrum, in /usr/share/doc/gyrum/docs. hub/README.md has the first settings, hub/operations.md more examples,
# and hub/config.md all keys.
