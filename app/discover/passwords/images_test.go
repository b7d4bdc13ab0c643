package passwords

import (
	"strings"
	"testing"
)

func TestTheLinesOfComposeFilesPass(t *testing.T) {
	const lines = `image: ghcr.io/paperless-ngx/paperless-ngx:2.13.5
image: "quay.io/x/y:RELEASE.2024-10-13T13-34-11Z"
image: redis:7@sha256:5660c2cbfea50c7a9127d17dc4e48543eedd3d7a41a595a2dfa572471e37e64c
image: ghcr.io/immich-app/immich-server:${IMMICH_VERSION:-release}
- SMTP_PASSWORD=${SMTP_PASSWORD:?set it}
- SMTP_PASSWORD=${SMTP_PASSWORD}
- SMTP_PASSWORD=$SMTP_PASSWORD
- "SMTP_PASSWORD=${SMTP_PASSWORD}"
- SMTP_PASSWORD
POSTGRES_PASSWORD: ${DB_PASSWORD}
POSTGRES_PASSWORD: "${DB_PASSWORD:?}"
POSTGRES_PASSWORD: ${DB_PASSWORD:-}
POSTGRES_PASSWORD_FILE: /run/secrets/db
- MYSQL_RANDOM_ROOT_PASSWORD=yes
MYSQL_ALLOW_EMPTY_PASSWORD: "no"
DATABASE_URL: postgres://shop:${DB_PASSWORD}@db:5432/shop
- DATABASE_URL=postgresql://${POSTGRES_USER}:${POSTGRES_PASSWORD}@db/${POSTGRES_DB}?sslmode=disable
REDIS_URL: redis://redis:6379/0
POSTGRES_INITDB_ARGS: '--data-checksums'
secrets: [signing]
secrets:
- db_password
db_password:
file: ./secrets/db_password.txt
- PUID=1000
- PGID=1000
- TZ=Europe/Berlin
- "traefik.http.routers.shop.rule=Host(` + "`shop.example.org`) && PathPrefix(`/api`)" + `"
- traefik.http.routers.shop.tls.certresolver=letsencrypt
- traefik.http.services.shop.loadbalancer.server.port=8080
- "--certificatesresolvers.le.acme.tlschallenge=true"
- --entrypoints.websecure.address=:443
- com.centurylinklabs.watchtower.enable=true
test: ["CMD-SHELL", "pg_isready -U $${POSTGRES_USER} || exit 1"]
test: ["CMD", "healthcheck.sh", "--connect", "--innodb_initialized"]
test: mysqladmin ping -h 127.0.0.1 -u $$MYSQL_USER --password=$$MYSQL_PASSWORD
test: ["CMD", "curl", "-fsS", "http://localhost:3000/api/healthz"]
test: wget -qO- http://localhost/ || exit 1
command: redis-server --requirepass ${REDIS_PASSWORD} --appendonly yes
command: --transaction-isolation=READ-COMMITTED --log-bin=binlog --binlog-format=ROW
command: [sh, -c, "echo $$DB_PASSWORD >/password; trap exit TERM; httpd -f -h / & wait"]
- /var/run/docker.sock:/var/run/docker.sock:ro
- pgdata:/var/lib/postgresql/data
- ./nginx.conf:/etc/nginx/conf.d/default.conf:ro,z
- "127.0.0.1:8080:80/tcp"
- no-new-privileges:true
- GITEA__database__DB_TYPE=postgres
- GITEA__database__PASSWD=${DB_PASSWORD}
- N8N_HOST=n8n.example.org
container_name: vaultwarden
ADMIN_TOKEN: ${ADMIN_TOKEN}
x-common: &common
<<: *common
shm_size: 128mb
condition: service_healthy`
	for line := range strings.Lines(lines) {
		text := Read(File{Path: "/opt/shop/compose.yaml", Content: "    " + line, IsPrivate: true})
		if text.Obstacle() != "" || len(text.DoubtsAsItIs()) > 0 {
			t.Errorf("%s: the doubt is %v, and the passwords are %v", strings.TrimSpace(line), text.Doubts(), text.Places())
		}
	}
}

func TestOnlyImagesPassUnread(t *testing.T) {
	const token = "9f3c1e7b4d8a02c6"
	for _, c := range []struct {
		path, line string
		passes     bool
	}{
		{"/opt/shop/.env", "TAG=" + token, true},
		{"/opt/shop/.env", "WEB_IMAGE=example.org/web:" + token, true},
		{"/opt/shop/.env", "VINTAGE=" + token, false},
		{"/opt/shop/.env", "SECRET_VERSION=" + token, false},
		{"/opt/shop/.env", "TAG=1 # " + token, false},
		{"/etc/app.conf", "TAG=" + token, false},
		{"/opt/shop/compose.yaml", "  image: user:" + token + "@example.org/web", false},
		{"/opt/shop/compose.yaml", "  image: web # " + token, false},
	} {
		doubt := Read(File{Path: c.path, Content: c.line + "\n", IsPrivate: true}).DoubtsAsItIs()
		if (doubt == nil) != c.passes {
			t.Errorf("%s in %s: the doubt is %v", c.line, c.path, doubt)
		}
	}
}
