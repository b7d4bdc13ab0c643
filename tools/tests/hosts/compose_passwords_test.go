package hosts

import (
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

const projectWithPasswords = `services:
  db:
    image: 127.0.0.1:5000/postgres:1
    environment: {POSTGRES_USER: shop, POSTGRES_PASSWORD: "${DB_PASSWORD}"}
    volumes: ["db:/var/lib/postgresql/data"]
  blog:
    image: 127.0.0.1:5000/mariadb:1
    environment: {MARIADB_ROOT_PASSWORD: "${DB_PASSWORD}", MARIADB_USER: blog, MARIADB_PASSWORD: "${DB_PASSWORD}"}
    volumes: ["blog:/var/lib/mysql"]
volumes: {db: {}, blog: {}}
`

func TestARotationWaitsForTheDatabaseInAContainer(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := bootWithDatabases(t).managed
	m.Shell("docker rm -f shop-db-1 shop-blog-1; mkdir -p /opt/app; umask 077; echo first >/root/password")
	m.Write("/opt/app/compose.yaml", projectWithPasswords)
	m.put("hosts/t.yaml", "name: t\nroles: [t]\n")
	const (
		resources = `
			- {type: env, path: /opt/app/.env, vars: {DB_PASSWORD: {secret_ref: "file:/root/password"}}}
			- {type: compose, path: /opt/app}`
		db   = "docker exec $(docker ps -qf name=db) "
		blog = "docker exec $(docker ps -qf name=blog) "
		// logins uses the passwords that the containers have got.
		logins = db + `sh -c 'PGPASSWORD=$POSTGRES_PASSWORD psql -h $HOSTNAME -U shop -c ""' && ` +
			blog + `sh -c 'MYSQL_PWD=$MARIADB_PASSWORD mariadb -u blog -e "DO 1"'`
	)
	m.resources(resources)
	m.converge()
	m.await(logins)

	m.Shell("echo second >/root/password")
	m.declines(resources, "for POSTGRES_PASSWORD, run docker exec")
	m.Shell(logins)

	m.Shell(db + `psql -U shop -c "ALTER ROLE shop PASSWORD 'second'"`)
	m.declines(resources, "ALTER USER for each account named blog")
	m.Shell(blog + `mariadb -pfirst -e "ALTER USER blog IDENTIFIED BY 'second'"`)
	m.declines(resources, "ALTER USER for each account named root")
	m.Shell(blog + `mariadb -pfirst -e "ALTER USER root@localhost IDENTIFIED BY 'second'"`)

	m.converge()
	m.await(logins)
	m.prints(db+`sh -c 'echo $POSTGRES_PASSWORD'`, "second")

	const file = `- {type: file, path: /opt/app/password, mode: "0600", content: {secret_ref: "file:/root/password"}}`
	inFile := strings.NewReplacer(`POSTGRES_PASSWORD: "${DB_PASSWORD}"`, "POSTGRES_PASSWORD_FILE: /password",
		`["db:`, `["./password:/password:ro", "db:`)
	m.Write("/opt/app/compose.yaml", inFile.Replace(projectWithPasswords))
	m.resources(file + resources)
	m.converge()
	m.await(db + `psql -U shop -c ""`)
	m.Shell("echo third >/root/password")
	m.declines(file+resources, "for POSTGRES_PASSWORD, run docker exec")
}
