package adopt

import (
	"os"
	"strings"
	"testing"
)

const packaged = "# The server.\nPort 22\n#PortRange 1\n\n;zone =\n; zone is a name\nhost a\nhost b\nlast = 1\n"

func TestEditsBecomeLines(t *testing.T) {
	for _, c := range []struct{ old, new, want string }{
		{"Port 22", "Port 2222", `Port: ^\s*Port\b`},
		{";zone =", "zone = UTC", `zone: ^[#;]?zone\b`},
		{"Port 22", "#Port 22", `Port: ^[#;]?Port\b`},
		{"last = 1\n", "last = 1\n# mine\nadded = 2\n", `mine: |added: ^\s*added\b`},
		{"Port 22\n", "Port 22\nListen a\n", `Listen: ^\s*Listen\b`},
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

func FuzzEdits(f *testing.F) {
	f.Add(packaged, strings.Replace(packaged, "22", "23", 1))
	f.Fuzz(func(t *testing.T, original, edited string) {
		resources, exact := editResources("/etc/a.conf", []byte(original), []byte(edited))
		if exact && len(resources) > maxEdits {
			t.Errorf("%d resources", len(resources))
		}
	})
}

func TestFirewallRulesAreNoSecret(t *testing.T) {
	name := t.TempDir() + "/private"
	if err := os.WriteFile(name, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	info, err := os.Stat(name)
	if err != nil {
		t.Fatal(err)
	}
	for text, private := range map[string]bool{
		"# Generated\n*filter\n-A INPUT -j DROP\nCOMMIT\n":        false,
		"table inet filter {\n}\n":                                false,
		"#!/bin/sh\n/sbin/iptables -A INPUT -j DROP\n":            false,
		"#!/bin/sh\niptables -A INPUT -j DROP\nPASSWORD=hunter22": true,
		"#!/bin/sh\necho hello\n":                                 true,
	} {
		if got := isPrivate(&file{path: "/etc/mine", info: info, raw: []byte(text)}); got != private {
			t.Errorf("%q: private is %v", text, got)
		}
	}
}
