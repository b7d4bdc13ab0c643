package hosts

import (
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

func TestAnAdoptedPostgreSQLRoleGetsANewPassword(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	recipe := realhost.WithArchive()
	recipe.Installed = []string{"postgresql-15"}
	m := bootSSH(t, "t", recipe, nil)
	m.Shell("systemctl start postgresql@15-main")
	m.sql("", "CREATE ROLE app LOGIN PASSWORD 'first-Xk7pQ2vL'")
	const login = " psql -XAtw -h 127.0.0.1 -U app postgres -c 'SELECT user'"

	m.operator(0, "mkdir ~/new; cd ~/new; gyrum ssh adopt nopw@t")
	const secret = " secrets/t/postgresql-15-postgresql-role-app-hash.age"
	m.operator(0, "cd ~/new; gyrum secret show"+secret, "SCRAM-SHA-256$")
	m.operator(0, "cd ~/new; echo second-m9Rt4wZq | gyrum secret set"+secret)
	m.operator(0, "cd ~/new; gyrum ssh apply t --auto-confirm", "1 host converged")

	m.prints("PGPASSWORD=second-m9Rt4wZq"+login, "app")
	m.prints("PGPASSWORD=first-Xk7pQ2vL"+login, "")
}
