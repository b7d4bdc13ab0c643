package hosts

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// bootOldServer starts a server that has run for years, with further packages installed.
func bootOldServer(t *testing.T, installed ...string) *managed {
	t.Helper()
	recipe := realhost.OldServer(installed...)
	return bareWith(t, &recipe, ownCache(t))
}

func TestAnOldServer(t *testing.T) {
	t.Parallel()
	m := bootOldServer(t)
	m.isOld()

	m.resources(`
	- {type: user, name: staff7}
	- {type: directory, path: /srv/share, owner: staff7, group: ` + realhost.OldLDAPGroup + `}
	- {type: systemd_unit, name: nginx.service, state: started}
	- {type: mysql_user, name: shop, host: localhost}
	- {type: postgres_role, name: shop}`)
	if o := m.check(); o.code != 2 {
		t.Errorf("the check before the apply: %s", o)
	}
	m.converge()
	m.prints("stat -c %U:%G /srv/share; grep -c ^staff /etc/passwd", "staff7:"+realhost.OldLDAPGroup+"\n0")
	m.prints(`mariadb -NBe "SELECT host FROM mysql.user WHERE user = 'shop'"`, "localhost")
	m.prints(`runuser -u postgres -- psql -XAtc "SELECT rolname FROM pg_roles WHERE rolname = 'shop'"`, "shop")

	m.rebootCleanly()
	m.isOld()
}

// isOld asks the host's own programs for each property of realhost.OldServer.
func (m *managed) isOld() {
	m.t.Helper()
	for _, log := range []string{realhost.OldLog, realhost.OldSyslog} {
		m.prints(fmt.Sprintf("test $(du -B1 %s | cut -f1) -ge %d && stat -c %%s %[1]s", log, realhost.OldLogSize), strconv.Itoa(realhost.OldLogSize))
	}
	m.Shell("nginx -t; systemctl is-active nginx")

	m.prints("ip -o address show dev "+realhost.OldInterface+" scope global -tentative | awk '{print $4}' | sort", strings.Join(slices.Sorted(slices.Values(realhost.OldAddresses())), "\n"))
	m.Shell("ipset test " + realhost.OldIPSet + " " + realhost.OldBlockedNetwork)

	m.prints("getent passwd | grep -c ^staff; id -gn staff1", fmt.Sprintf("%d\n%s", realhost.OldLDAPUsers, realhost.OldLDAPGroup))
	m.prints("getent -s files passwd staff1", "")

	m.prints("systemctl list-units --failed --plain --no-legend | cut -d' ' -f1", realhost.OldFailedUnit)

	accounts := strconv.Itoa(realhost.OldDatabaseAccounts)
	last := "customer" + accounts
	m.prints(`mariadb -NBe "SELECT count(*) FROM mysql.user WHERE user LIKE 'customer%'"`, accounts)
	m.prints("MYSQL_PWD="+realhost.OldDatabasePassword+" mariadb -u "+last+" -NBe 'SELECT current_user()'", last+"@localhost")
	m.prints("PGPASSWORD="+realhost.OldDatabasePassword+" psql -h 127.0.0.1 -U "+last+
		` postgres -XAtc "SELECT count(*) FROM pg_roles WHERE rolcanlogin AND rolname LIKE 'customer%'"`, accounts)
}
