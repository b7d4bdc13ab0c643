package host_test

import (
	"fmt"
	"strings"
	"testing"
)

func TestLaterFilesOverrideASetting(t *testing.T) {
	const (
		php, phpD      = "/etc/php/8.2/cli/php.ini", "/etc/php/8.2/cli/conf.d/"
		jail, maria    = "/etc/fail2ban/jail", "/etc/mysql/mariadb.conf.d/"
		unit, journald = "/etc/systemd/system/a.service", "/systemd/journald.conf"
		postgres       = "/etc/postgresql/15/main/"
		blocked, noted = "blocked", "noted"
	)
	type files = map[string]string
	for _, c := range []struct {
		path, section, key, more string
		others                   files
		want                     string
	}{
		{php, "PHP", "k", "", files{phpD + "9.ini": "k=2"}, blocked},
		{php, "PHP", "k", "", files{phpD + "1.ini": "k=2", phpD + "9.ini": "[x]\nk=On", phpD + "z.ini.bak": "k=2"}, ""},
		{php, "PHP", "k", "", files{phpD + "9.ini": "[PATH=/x]\nk=2"}, ""},
		{php, "PHP", "k", "", files{phpD + "declared.ini": "k=2"}, "overruled"},
		{php, "PHP", "other", "", files{phpD + "declared.ini": "k=2\nother=2"}, "overridden"},
		{php, "PHP", "extension", "", files{phpD + "9.ini": "extension=ftp"}, ""},
		{php, "PHP", "extension", `,"state":"absent"`, files{phpD + "9.ini": "extension=1.so"}, noted},
		{phpD + "5.ini", "PHP", "k", "", files{php: "k=2", phpD + "1.ini": "k=2"}, ""},
		{"/etc/php/8.2/mods-available/m.ini", "PHP", "k", "", files{phpD + "9.ini": "k=2"}, noted},
		{jail + ".local", "sshd", "k", "", files{jail + ".d/z.conf": "[sshd]\nk=2", jail + ".d/z.local": "[DEFAULT]\nk=2"}, ""},
		{jail + ".d/z.conf", "sshd", "k", "", files{jail + ".local": "[sshd]\nK: 2"}, blocked},
		{jail + ".conf", "sshd", "k", "", files{jail + ".local": "[sshd]\nk = %(known/k)s 2"}, ""},
		{"/etc/fail2ban/filter.d/a.conf", "Init", "k", "", files{"/etc/fail2ban/filter.d/a.local": "[Init]\nk=2"}, blocked},
		{"/etc/fail2ban/filter.d/a.conf", "Init", "k", "", files{"/etc/fail2ban/filter.d/b.conf": "[Init]\nk=2"}, ""},
		{"/etc/mysql/conf.d/z.cnf", "mysqld", "a-b", "", files{maria + "50.cnf": "[server]\na_b=2"}, blocked},
		{maria + "1.cnf", "mysqld", "ssl", "", files{maria + "50.cnf": "[mysqld]\nskip-ssl"}, blocked},
		{maria + "1.cnf", "mysqld", "k", "", files{maria + "50.cnf": "[mariadb-10.5]\nk=2"}, noted},
		{maria + "1.cnf", "mysqld", "k", "", files{maria + "50.cnf": "[client]\nk=2", "/etc/mysql/conf.d/z.cnf": "[mysqld]\nk=2"}, ""},
		{"/etc" + journald, "Journal", "K", "", files{"/usr/lib" + journald + ".d/a.conf": "[Journal]\nK=2"}, blocked},
		{"/etc" + journald, "Journal", "K", "", files{"/usr/lib" + journald + ".d/a.conf": "[Journal]\nK=2", "/etc" + journald + ".d/a.conf": ""}, ""},
		{unit, "Service", "User", "", files{"/etc/systemd/system/service.d/a.conf": "[Service]\nUser=2"}, noted},
		{unit, "Service", "Environment", "", files{unit + ".d/a.conf": "[Service]\nEnvironment=2"}, ""},
		{unit, "Service", "ExecStart", "", files{unit + ".d/a.conf": "[Service]\nExecStart=\nExecStart=2"}, noted},
		{postgres + "postgresql.conf", "", "k", "", files{"/var/lib/postgresql/15/main/postgresql.auto.conf": "k = '2'"}, blocked},
		{postgres + "postgresql.conf", "", "k", "", files{postgres + "conf.d/a.conf": "k = 2"}, ""},
		{postgres + "conf.d/a.conf", "", "k", "", files{postgres + "conf.d/b.conf": "k = 2"}, blocked},
	} {
		s := newStage(t, declare(fmt.Sprintf(`{"type":"setting","id":"setting:a","format":"ini","path":%q,"section":%q,"key":%q,"value":1%s}`, c.path, c.section, c.key, c.more)),
			declare(`{"type":"setting","id":"setting:b","format":"ini","path":"`+phpD+`declared.ini","key":"k","value":2}`))
		s.fs.AddFile(c.path, strings.TrimPrefix("["+c.section+"]\n", "[]\n")+c.key+"=1\n", 0o644)
		s.fs.AddFile("/etc/mysql/my.cnf", "!includedir /etc/mysql/conf.d/\n!includedir "+maria+"\n", 0o644)
		s.fs.AddLink(phpD+"2-m.ini", "/etc/php/8.2/mods-available/m.ini", 0)
		for p, text := range c.others {
			s.fs.AddFile(p, text+"\n", 0o644)
		}
		reply, got := s.ask("entry_state", `{"id":"setting:a"}`), ""
		if strings.Contains(reply, `"note":"line `) {
			got = noted
		} else if _, code, isOverridden := strings.Cut(reply, `"overridden_code":"`); isOverridden {
			got, _, _ = strings.Cut(code, `"`)
		} else if strings.Contains(reply, " overrides "+c.key) {
			got = blocked
		} else if reply != `{"anchors":0,"managed":1,"same":1}` {
			got = "something else"
		}
		if got != c.want {
			t.Errorf("%s in %s with %q: %s, want %q", c.key, c.path, c.others, reply, c.want)
		}
	}
}
