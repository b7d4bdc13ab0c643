package adopt

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gyrum.ai/app/discover"
	"gyrum.ai/app/rehearse/hostscan"
	"gyrum.ai/internal/format/passwd"
)

func TestWhatIsNotDeclaredIsListed(t *testing.T) {
	root := t.TempDir()
	aging := func(fields string) passwd.Aging {
		entry, _ := passwd.FindShadow("a:!:1:"+fields, "a")
		return entry.Aging
	}
	inventory := &hostscan.Inventory{Unknown: []hostscan.Unknown{{Kind: hostscan.Firewall, Detail: "nft failed"}}, Items: []hostscan.Item{
		{ID: "data:/srv/large", Size: 2_500_000_000}, {ID: "iptables:a"}, {ID: "iptables:b"},
		{ID: "package:tree", Held: true}, {ID: "port:80/tcp"},
		{ID: "user:ann", Aging: aging("0:90:7:14")}, {ID: "user:bob", Aging: aging("0:99999:7:")},
		{ID: "sysctl:vm.swappiness", Value: "1"},
		{ID: "file:/etc/adopted.conf", File: hostscan.File{Xattrs: "system.posix_acl_access=02"}},
	}}
	paths := []string{"/var/lib/dpkg/status", "/etc/adopted.conf", "/etc/hosts", "/etc/netplan/it's mine.yaml", "/etc/ssh/ssh_host_rsa_key"}
	for i := range maxListed + 1 {
		paths = append(paths, fmt.Sprint("/etc/letsencrypt/live/", i))
	}
	for i, path := range paths {
		if err := os.MkdirAll(filepath.Dir(root+path), 0o755); err != nil || os.WriteFile(root+path, nil, 0o644) != nil {
			t.Fatal(path, err)
		}
		if i > 0 {
			inventory.Items = append(inventory.Items, hostscan.Item{ID: "file:" + path})
		}
	}
	m, err := discover.Read(t.Context(), discover.Host{Root: root, Run: runNothing})
	if err != nil {
		t.Fatal(err)
	}
	var got strings.Builder
	Print(&got, account(m.Survey(discover.Declared{}), inventory), "gyrum ssh adopt a")
	const want = `not adopted, data that needs a backup:
  /srv/large (2.3 GiB)
  6 files in /etc/letsencrypt: certbot renews the certificates; back them up with the other data
not adopted, specific to this machine:
  /etc/hosts, /etc/netplan/it's mine.yaml
  the SSH host keys
not adopted, not supported:
  2 loaded iptables rules: another host gets only the rules that a declared file loads
  the ACL or capabilities of /etc/adopted.conf: declare an acl, or a command that runs setcap
  the password aging of ann: declare a command that runs chage -M 90 -I 14
  what could not be read (firewall): nft failed
not adopted, for you to decide:
  the hold of package tree: declare the package with its version and hold: true
  the kernel parameter vm.swappiness = 1: no file sets this value; gyrum ssh adopt a sysctl:vm.swappiness adds it
`
	if got.String() != want {
		t.Errorf("got\n%s", &got)
	}
}

// runNothing is the Run of a host whose commands print nothing.
func runNothing(context.Context, ...string) (string, error) { return "", nil }
