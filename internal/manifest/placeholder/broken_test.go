package placeholder

import (
	"os/exec"
	"strings"
	"testing"
)

func TestBroken(t *testing.T) {
	for _, c := range []struct {
		path, text, value string
		isBroken          bool
	}{
		{"/a.json", `{"k": "${secret:db}"}`, `a"b`, true},
		{"/a.json", `{"k": "${secret:db}"}`, `a\q`, true},
		{"/a.php", `$k = '${secret:db}';`, "it's", true},
		{"/a.yaml", `k: "${secret:db}"`, `a"b`, true},
		{"/a", "#!/usr/bin/env bash\nlogin -p${secret:db}", "a;b", true},

		{"/a.json", `{"k": "${secret:db|json}"}`, `a"b`, false},
		{"/a.json", `{"k": "${secret:db}"}`, `a\"b $c`, false},
		{"/a.json", `{"k": ${secret:db}}`, `{"a": 1}`, false},
		{"/a.sql", `SELECT '${secret:db}'`, "it''s", false},
		{"/my.cnf", `password="${secret:db}"`, `a"b`, false},
		{"/a.sh", `login ${secret:db|raw}`, "a;b", false},
		{"/a.sh", "# it's ${secret:db}", "it's", false},
		{"/a.sh", "cat <<'END'\nk=${secret:db}\nEND", "a$b", false},
		{"/a.sh", "${secret:db}", "a=1; b=2", false},
		{"/a", "#!/usr/bin/expect\nsend ${secret:db}", "a&b", false},
	} {
		names := Broken(c.path, c.text, map[string]string{"db": c.value})
		if isBroken := len(names) > 0; isBroken != c.isBroken {
			t.Errorf("%s with %q in %s: broken is %t", c.text, c.value, c.path, isBroken)
		}
	}
}

// The values form no command that exists, and no redirection.
func TestAValueIsBrokenIfTheShellChangesIt(t *testing.T) {
	passwords := []string{"Summer-2024!+/=", "a$b", "a$", "a%b", "a#b", `a"b`, "it's", "a;7", "a&7", "a(7", "a`7"}
	for _, quote := range []string{"", `"`, "'"} {
		for _, value := range passwords {
			text := "printf %s " + quote + "${secret:db}" + quote
			values := map[string]string{"db": value}
			printed, _ := exec.Command("sh", "-c", strings.Replace(text, "${secret:db}", value, 1)).Output()

			isBroken := len(Broken("/a.sh", text, values)) > 0
			if isBroken == (string(printed) == value) {
				t.Errorf("%s prints %q as %q, and broken is %t", text, value, printed, isBroken)
			}
		}
	}
}

func FuzzBroken(f *testing.F) {
	f.Add("login '${secret:db}' \\", "it's")
	f.Fuzz(func(t *testing.T, text, value string) {
		for _, path := range []string{"/a.sh", "/a.json", "/a.php"} {
			Broken(path, text, map[string]string{"db": value})
			names := Broken(path, text, map[string]string{"db": "harmless"})
			if len(names) > 0 {
				t.Errorf("a harmless value breaks %q", text)
			}
		}
	})
}
