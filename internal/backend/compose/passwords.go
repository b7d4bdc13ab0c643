package compose

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/docker"
)

// initialPassword is a variable that a database image reads only when it creates its data.
type initialPassword struct {
	// variable has the password, and userVariable the account, which is otherwise defaultUser.
	variable, userVariable, defaultUser string
	// login is a shell command that logs in as $1 with the password $password.
	login string
	// change is the command by which a person changes the password, for a container and an account.
	change string
}

const (
	// The images trust connections to the socket and to the loopback address.
	postgresLogin  = `PGPASSWORD=$password PGCONNECT_TIMEOUT=10 psql -Xw -h "$HOSTNAME" -U "$1" -d template1 -c ''`
	postgresChange = `run docker exec -it %s psql -U %s -d template1 -c '\password'`

	mysqlLogin  = `MYSQL_PWD=$password $(command -v mariadb || echo mysql) --connect-timeout=10 --user="$1" -e 'DO 1'`
	mysqlChange = `log in to the server in %s, and run ALTER USER for each account named %s`
)

var initialPasswords = []initialPassword{
	{"POSTGRES_PASSWORD", "POSTGRES_USER", "postgres", postgresLogin, postgresChange},
	{"MARIADB_ROOT_PASSWORD", "", "root", mysqlLogin, mysqlChange},
	{"MARIADB_PASSWORD", "MARIADB_USER", "", mysqlLogin, mysqlChange},
	{"MYSQL_ROOT_PASSWORD", "", "root", mysqlLogin, mysqlChange},
	{"MYSQL_PASSWORD", "MYSQL_USER", "", mysqlLogin, mysqlChange},
}

// readPassword is a shell command that sets $password to the variable named $0, or to the content
// of its file. A container still has the file that it was started with.
const readPassword = `eval "password=\${$0-} file=\${$0_FILE-}"; [ -z "$file" ] || password=$(cat "$file") || exit; `

// admitPasswords returns an error if a running database would get another initial password while it
// still accepts the present one. Its clients would lose their login, and the old password would
// stay valid.
func (c *change) admitPasswords(ctx context.Context) error {
	if c.w.Undoing() {
		return nil
	}

	var remedies []string
	for _, k := range c.judged() {
		if k.Status != docker.Up || !c.keepsData(k) {
			continue
		}
		for _, p := range initialPasswords {
			user := c.staleAccount(ctx, k, p)
			if user != "" {
				remedies = append(remedies, "for "+p.variable+", "+fmt.Sprintf(p.change, k.Name, user))
			}
		}
	}

	if len(remedies) == 0 {
		return nil
	}
	return fault.New(fault.Invalid, "a database still has its old password, because its image reads a new one only "+
		"for new data; change it in the database, and apply again: %s", strings.Join(remedies, "; "))
}

// keepsData reports whether a container has a writable mount that an up does not leave behind.
func (c *change) keepsData(k docker.Container) bool {
	left := c.leftBehind()
	isLeft := func(m docker.Mount) bool { return slices.Contains(left, m.Name) || slices.Contains(left, m.Source) }
	return k.WritableData() != "" && !slices.ContainsFunc(k.Mounts, isLeft)
}

// staleAccount returns the account that provably has the container's present password although the
// files have another, and otherwise "".
func (c *change) staleAccount(ctx context.Context, k docker.Container, p initialPassword) string {
	wanted := c.wantedValue(k, p.variable)
	if wanted == "" {
		return ""
	}
	present, err := c.dockerOutput(ctx, "exec", k.ID, "sh", "-c", readPassword+`printf %s "$password"`, p.variable)
	if err != nil || present == "" || isResolvedTo(wanted, present) {
		return ""
	}

	user := c.wantedValue(k, p.userVariable)
	if user == "" {
		user = p.defaultUser
	}
	// A server that also accepts a wrong password does not ask for one.
	script := readPassword + p.login + ` && password=wrong-$password && ! ` + p.login
	_, err = c.dockerOutput(ctx, "exec", k.ID, "sh", "-c", script, p.variable, user)
	if err != nil {
		return ""
	}
	return user
}

// wantedValue returns what the files give a variable of a container's service, directly or in a
// mounted file. It returns "" if that is unknown.
func (c *change) wantedValue(k docker.Container, variable string) string {
	environment := c.resolved.Services[k.Compose.Service].Environment
	if value := environment[variable]; value != nil {
		return *value
	}

	file := environment[variable+"_FILE"]
	for _, m := range k.Mounts {
		if file != nil && m.Destination == *file {
			content, _ := c.w.ReadSettings(m.Source) // Compose reports a file that is missing
			return strings.TrimRight(string(content), "\n")
		}
	}
	return ""
}
