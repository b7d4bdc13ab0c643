package discover

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
)

const packaged = "# The server.\nPort 22\n#PortRange 1\n\n;zone =\n; zone is a name\nhost a\nhost b\nlast = 1\n"

func TestEditsBecomeLines(t *testing.T) {
	for _, c := range []struct{ old, new, want string }{
		{"Port 22", "Port 2222", `Port: ^\s*Port\s`},
		{";zone =", "zone = UTC", `zone: ^[#;]?zone\s*=`},
		{"Port 22", "#Port 22", `Port: ^[#;]?Port\s`},
		{"last = 1\n", "last = 1\n# mine\nadded = 2\n", `mine: |added: ^\s*added\s*=`},
		{"Port 22\n", "Port 22\nListen a\n", `Listen: ^\s*Listen\s`},
		{"host a\n", "", "host: "},
		{"host b\n", "host b\nhost c\n", ""}, // a later change of the value could not find the line
		{"last = 1\n", "last = 1\n\nadded = 2\n", ""},
		{"last = 1\n", "last = 2", ""},
	} {
		resources, exact := editResources("/etc/a.conf", []byte(packaged), []byte(strings.Replace(packaged, c.old, c.new, 1)))
		var got []string
		for _, x := range resources {
			if exact {
				got = append(got, x.Text("key")+": "+x.Text("match"))
			}
		}
		if strings.Join(got, "|") != c.want {
			t.Errorf("%q to %q: got %q, want %q", c.old, c.new, got, c.want)
		}
	}
}

// A resource that also matches another setting is blocked once somebody adds that one.
func TestAnEditMatchesNoOtherSetting(t *testing.T) {
	for added, other := range map[string]string{
		"env[FOO] = one":                   "env[BAR] = x",
		"php_admin_value[error_log] = /l":  "php_admin_value[memory_limit] = 32M",
		"$cfg['Servers'][1]['host'] = 'a'": "$cfg['Servers'][2]['host'] = 'b'",
		"map to guest = never":             "map archive = no",
		"idmap config * : backend = tdb":   "idmap config * : range = 1-9",
		"fruit:model = Mac":                "fruit:metadata = stream",
		"export LANG=C":                    "export TZ=UTC",
		"bind 127.0.0.1":                   "bind-source-addr 10.0.0.1",
		"pm = static":                      "pm.max_children = 5",
	} {
		resources, exact := editResources("/etc/a.conf", []byte(packaged), []byte(packaged+added+"\n"))
		if !exact || len(resources) != 1 {
			t.Errorf("%q becomes %v", added, resources)
			continue
		}
		if match := regexp.MustCompile(resources[0].Text("match")); match.MatchString(other) || !match.MatchString(added+"0") {
			t.Errorf("%q gets the match %s", added, match)
		}
	}
}

func TestDistantEditsBecomeTwoLines(t *testing.T) {
	var long strings.Builder
	for i := range 10_000 {
		fmt.Fprintf(&long, "key%d = 1\n", i)
	}
	edited := strings.NewReplacer("key10 = 1", "key10 = 2", "key9990 = 1", "key9990 = 2").Replace(long.String())
	resources, exact := editResources("/etc/a.conf", []byte(long.String()), []byte(edited))
	if !exact || len(resources) != 2 || resources[0].Text("line") != "key10 = 2" || resources[1].Text("line") != "key9990 = 2" {
		t.Errorf("got %v, %v", resources, exact)
	}
}

func FuzzEdits(f *testing.F) {
	f.Add(packaged, strings.Replace(packaged, "22", "23", 1))
	f.Fuzz(func(t *testing.T, original, edited string) {
		resources, exact := editResources("/etc/a.conf", []byte(original), []byte(edited))
		if exact && len(resources) > maxEdits {
			t.Errorf("%d resources", len(resources))
		}
	})
}
