# Settings of gyrum-hub. Restart it after a change: systemctl restart gyrum-hub
# All keys are in reference/hub-config.md of the manual.
#
# As it is, the hub serves only this machine. To serve a fleet, say under which name hosts and browsers reach it:
#
# listen: 0.0.0.0:8443
# address: hub.example.org
#
# Behind a reverse proxy, the URL that clients use:
#
# public_url: https://hub.example.org
#
# Alerts:
#
# metrics: {token_file: /etc/gyrum-hub/metrics-token}
# webhook: {url: "https://alerts.example.org/gyrum"}
#
# For browsers, a certificate that they accept. Hosts know the hub by its own key. The user gyrum-hub must be able to read both files.
#
# certificate: /etc/gyrum-hub/certificate.pem
# key: /etc/gyrum-hub/key.pem
#
# A host is silent after it has missed three heartbeats.
#
# heartbeat: 30s
#
# GiB for reports, catalogs and events.
#
# disk: 10
#
# A NATS cluster instead of the embedded server (see gyrum-hub nats-config --help), and the replicas of each stream on it.
#
# nats: tls://nats-1.example.org:4222,tls://nats-2.example.org:4222,tls://nats-3.example.org:4222
# copies: 3
#
# Who may do what: a viewer looks, an approver also rolls out what was signed, an admin also invites hosts.
#
# people:
#   - {name: alice, role: admin, key: ssh-ed25519 AAAA…}
#
# Or let people sign in with OIDC. The redirect URI is the hub's URL plus /signin/back.
#
# oidc:
#   name: example.org
#   issuer: https://login.example.org
#   client_id: gyrum-hub
#   secret_file: /etc/gyrum-hub/oidc-secret
#   scopes: [profile, email]
#   claim: groups  # a list of groups, or one group as a string; email counts only with email_verified
#   roles: {platform-team: approver, sre: admin}
