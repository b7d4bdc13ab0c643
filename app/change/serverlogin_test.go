package change_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/app/change"
	"gyrum.ai/app/change/changetest"
	"gyrum.ai/engine"
	"gyrum.ai/engine/host"
	"gyrum.ai/internal/backend/program"
	"gyrum.ai/internal/drift"
)

const (
	rootPassword = "/etc/mysql/root-password"
	oldDatabase  = "- {type: mysql_database, name: old, state: absent, force: true}\n"
)

// mariadb is a machine with an empty server that admits one password. Without one, it is down.
type mariadb struct {
	engine.Machine
	password string
}

func (m mariadb) Reading() host.ReadConfig {
	reading := m.Machine.Reading()
	reading.Programs = m
	return reading
}

func (m mariadb) Query(_ context.Context, c program.Command, _ string) (program.Result, error) {
	switch {
	case m.password == "":
		return program.Result{State: program.Stopped}, nil
	case !slices.Contains(c.Env, "MYSQL_PWD="+m.password):
		return program.Result{State: program.Answered, Exit: 1, Message: "ERROR 1045 (28000): Access denied"}, nil
	}
	return program.Result{State: program.Answered, Output: "lower_case_table_names=0\n"}, nil
}

// withMariaDB returns a runner on whose machine the server has a password.
func (b *bench) withMariaDB(password string) change.Runner {
	r := b.Runner(b.catalog, terminal)
	r.Config.Machine = mariadb{r.Config.Machine, password}
	return r
}

func TestARefusedPasswordDoesNotReplaceTheFile(t *testing.T) {
	for name, c := range map[string]struct {
		ofServer, others, inFile string
		exit                     int
	}{
		"a wrong secret":     {"old", oldDatabase, "old", drift.ExitError},
		"without a database": {"old", "", "old", drift.ExitError},
		"a rotation":         {"new", oldDatabase, "new", drift.ExitOK},
		"the server is down": {"", "", "new", drift.ExitOK},
	} {
		t.Run(name, func(t *testing.T) {
			onMachine(t, func(b *bench) {
				b.FS.AddFile(rootPassword, "old", 0o644)
				b.declare(changetest.File(rootPassword, "new"), c.others)
				done := b.doWith(b.withMariaDB(c.ofServer), apply()).want(c.exit)
				b.wantContent(rootPassword, c.inFile)

				for _, it := range done.Result.After.Items {
					why := it.Blocked + it.Reason.Text
					if !strings.Contains(why, "the server refuses the secret") || strings.Contains(why, "0600") {
						t.Errorf("%s: %s", it.Resource.ID, why)
					}
				}
			})
		})
	}
}

func TestThePasswordOfAServerStaysWhileItIsNeeded(t *testing.T) {
	inBothModes(t, func(b *bench, settings string) {
		b.FS.AddDir("/etc/mysql", 0o755, 0, 0)
		b.declareWith(settings, changetest.File(rootPassword, "pw"), oldDatabase)
		b.doWith(b.withMariaDB("pw"), apply()).want(drift.ExitOK)

		b.declareWith(settings, oldDatabase)
		b.doWith(b.withMariaDB("pw"), apply()).want(drift.ExitOK)
		b.do(cleanupOf()).want(drift.ExitOK, "in use", "gyrum needs its password for mysql_database:old")
		b.wantContent(rootPassword, "pw")

		b.declareWith(settings, kept)
		b.do(cleanupOf()).want(drift.ExitOK)
		b.wantContent(rootPassword, "")
	})
}
