package placeholder

import (
	"errors"
	"testing"
)

func TestRestore(t *testing.T) {
	const config, users = "host = db\npassword = '${secret:db|sql}'\n", "ann:${secret:db}\n"
	const script, dump = "set -e\nmysqldump -ubackup -p${secret:db}\n", "set -e\nmysqldump -ubackup -pit's\n"
	for _, c := range []struct {
		template, content, want string
		err                     error
	}{
		{config, "host = db2\npassword = 'it''s'\n", "host = db2\npassword = '${secret:db|sql}'\n", nil},
		{config, "# ${secret:db}\npassword = 'it''s'\n", "# $${secret:db}\npassword = '${secret:db|sql}'\n", nil},
		{config, "host = db\npassword = 'other'\n", "", ErrSecretEdited},
		{config, "host = db\npassword = 'it''s2'\n", "", ErrSecretEdited},
		{config, "host = db\npassword = '2it''s'\n", "", ErrSecretEdited},
		{config, "host = db\n", "", ErrSecretEdited},
		{config, "host = db\n#password = 'it''s'\npassword = 'new'\n", "", ErrSecretAdded},
		{users, "# Users.\nann:it's\n", "# Users.\nann:${secret:db}\n", nil},
		{users, "ann:it's\nbob:other\n", "", ErrSecretAdded},
		{script + "find -mtime +14 -type f\n", dump + "find -mtime +30 -type f -print\n",
			script + "find -mtime +30 -type f -print\n", nil},
		{script, dump + "mkdir -p /a\n", script + "mkdir -p /a\n", nil},
		{script, dump + "mysql -ubackup -pother\n", "", ErrSecretAdded},
		{"a\nkey ${secret:db}\n", "monkey 1\nkey it's\n", "monkey 1\nkey ${secret:db}\n", nil},
		{"a:\n  - ${secret:db}\n", "a:\n  - it's\n  - other\n", "", ErrSecretAdded},
		{"${secret:db}", "it's!", "", ErrSecretEdited},
	} {
		got, err := Restore(c.content, c.template, map[string]string{"db": "it's"})
		if !errors.Is(err, c.err) || err == nil && got != c.want {
			t.Errorf("Restore(%q) = %q, %v; want %q, %v", c.content, got, err, c.want, c.err)
		}
	}
}
