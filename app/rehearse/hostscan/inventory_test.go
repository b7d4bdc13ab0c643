package hostscan

import (
	"context"
	"crypto/md5"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/app/discover"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/effect/backups"
	"gyrum.ai/internal/system/inventory"
)

// debian returns the files of a small system. A content that begins with "->" makes a link.
func debian() map[string]string {
	return map[string]string{
		"/var/lib/dpkg/status":        fmt.Sprintf("Package: web\nStatus: install ok installed\nConffiles:\n /etc/web/web.conf %x\n", md5.Sum([]byte("shipped"))),
		"/var/lib/dpkg/info/web.list": "/etc\n/etc/web\n/etc/web/web.conf\n/usr/sbin/web\n/usr/share/doc/web/README\n", "/etc/web/web.conf": "shipped",
		"/usr/sbin/web": "", "/usr/share/doc/web/README": "", "/var/lib/dpkg/info/web.postinst": "update-alternatives --install /usr/sbin/httpd httpd /usr/sbin/web 1",
		"/etc/passwd": "root:x:0:0::/root:/bin/sh\n", "/etc/group": "root:x:0:\n", "/etc/hosts": "127.0.0.1 localhost\n", "/proc/net/tcp": "", "/proc/net/udp": "",
		"/srv/app/a": "1", "/etc/skel/.profile": "p",
	}
}

// surveyOf returns a survey of the files below root, whose facts come from the product's reader.
func surveyOf(t testing.TB, root string, answers map[string]string) *survey {
	reader := discover.Host{Root: root}.Reader()
	reader.Installed = func(program string) bool {
		_, installed := answers[program]
		return installed
	}
	reader.Run = func(_ context.Context, argv ...string) (string, error) {
		if answers[argv[0]] == "fails" {
			return "", errors.New(argv[0] + " failed")
		}
		return answers[argv[0]], nil
	}
	reader.ListClusters = func(ctx context.Context, _ map[string]inventory.User) []inventory.Cluster {
		_, err := reader.Run(ctx, "postgres")
		return []inventory.Cluster{{Name: "15/main", Err: err}}
	}
	return &survey{ctx: t.Context(), root: root, facts: reader.Read(t.Context(), inventory.All()...)}
}

// inventoryOf surveys files in a temporary directory. answers has the output of queries by their first words; "fails" is an error.
func inventoryOf(t testing.TB, files, answers map[string]string, declared ...catalog.Backup) *Inventory {
	t.Helper()
	root := t.TempDir()
	for path, content := range files {
		err := os.MkdirAll(filepath.Dir(root+path), 0o755)
		if target, isLink := strings.CutPrefix(content, "->"); isLink {
			err = errors.Join(err, os.Symlink(target, root+path))
		} else if content != "deleted" {
			err = errors.Join(err, os.WriteFile(root+path, []byte(content), 0o644))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	s := surveyOf(t, root, answers)
	s.backups = backups.Cover(root, declared)
	var decoded Inventory
	raw, _ := json.Marshal(s.take())
	if err := json.Unmarshal(raw, &decoded); err != nil {
		t.Fatal(err)
	}
	return &decoded
}

func compareWith(live, rebuilt *Inventory, accepted map[string]string) (*Comparison, string) {
	c := Compare(live, rebuilt, Catalog{Accepted: accepted, Declares: func(string) bool { return false }, Adopt: func(ids ...string) string { return strings.Join(ids, " ") }})
	var ids []string
	for _, d := range c.Differences {
		ids = append(ids, d.Application+" "+d.ID)
	}
	return c, strings.Join(ids, ", ")
}

// needRoot skips a test whose directories must have the default owner, which is root.
func needRoot(t *testing.T) {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("needs root: a directory of another user is a difference")
	}
}

func TestEachChangeOfAFileIsOneEntryOrSilent(t *testing.T) {
	needRoot(t)
	rebuilt := inventoryOf(t, debian(), nil)
	for _, c := range [][3]string{
		{"/etc/web/web.conf", "edited", "web file:/etc/web/web.conf"},
		{"/etc/web/web.conf", "deleted", "web file:/etc/web/web.conf"},
		{"/etc/web/site", "->/srv/site", "web symlink:/etc/web/site"},
		{"/etc/cron.d/web", "job", "web file:/etc/cron.d/web"},
		{"/etc/ssl/certs/shop.crt", "x", "system file:/etc/ssl/certs/shop.crt"},
		{"/etc/hosts", "127.0.0.1 localhost\n10.0.0.1 db\n", "system file:/etc/hosts"},
		{"/etc/fstab", "/dev/a / ext4 rw\nnas:/ /mnt/nas nfs rw\n", "system mount:/mnt/nas"},
		{"/root/.ssh/authorized_keys", "key", "users file:/root/.ssh/authorized_keys"},
		{"/etc/systemd/system/default.target", "->/lib/systemd/system/multi-user.target", "system symlink:/etc/systemd/system/default.target"},
		{"/usr/local/bin/backup", "x", "system file:/usr/local/bin/backup"},
		{"/var/spool/cron/crontabs/root", "* * * * * x\n", "system file:/var/spool/cron/crontabs/root"},
		{"/srv/app/a", "2", "app data:/srv/app"},
		{"/data/a", "2", "data data:/data"},
		{"/proc/net/tcp", "0: 00000000:C350 00000000:0000 0A 0 0 0 0 0 1\n", "system port:50000/tcp"},
		{"/proc/net/udp", "0: 00000000:CA6C 00000000:0000 07 0 0 0 0 0 1\n", "system port:51820/udp"},
		{"/proc/net/udp", "0: 0100000A:CA6C 0200000A:0035 01 0 0 0 0 0 1\n", ""},
		{"/usr/sbin/web", "deleted", "web file:/usr/sbin/web"},
		{"/usr/share/doc/web/README", "deleted", ""},
		{"/var/lib/systemd/linger/ann", "", "system file:/var/lib/systemd/linger/ann"},
		{"/var/lib/dpkg/alternatives/python", "auto\n/usr/bin/python\n", "system alternative:python"},
		{"/var/lib/dpkg/alternatives/httpd", "auto\n/usr/sbin/httpd\n", ""},
		{"/etc/group", "root:x:0:\nops:x:1000:\n", "users group:ops"},
		{"/etc/hosts", "# c\n127.0.0.1 localhost\n127.0.1.1 a\nff02::1 ip6-allnodes\n", ""},
		{"/etc/ssl/certs/A.pem", "->/usr/share/ca-certificates/mozilla/A.crt", ""},
		{"/etc/ssh/ssh_host_rsa_key", "x", ""},
		{"/home/a/.profile", "p", ""},
		{"/var/log/a", "x", ""},
		{"/etc/networks", "default\t\t0.0.0.0\nloopback\t127.0.0.0\nlink-local\t169.254.0.0\n\n", ""},
		{"/etc/networks", "default 0.0.0.0\noffice 10.0.0.0\n", "system file:/etc/networks"},
		{"/proc/sys/vm/swappiness", "1\n", "system sysctl:vm.swappiness"},
		{"/proc/sys/vm/swappiness", "60\n", ""},
	} {
		files := debian()
		files[c[0]] = c[1]
		comparison, got := compareWith(inventoryOf(t, files, nil), rebuilt, nil)
		if got != c[2] || (comparison.ExitCode() == 2) != (got != "") {
			t.Errorf("%s %q: got %q with exit code %d, want %q", c[0], c[1], got, comparison.ExitCode(), c[2])
		}
	}
}

func TestTheModeOfAPackagedDirectoryOrScriptIsCompared(t *testing.T) {
	take := func(changed string, mode os.FileMode) *Inventory {
		root, list := t.TempDir(), "/etc/cron.daily\n/etc/cron.daily/web\n/var/www/html\n"
		for path, text := range map[string]string{"/var/lib/dpkg/status": "Package: web\nStatus: install ok installed\n", "/var/lib/dpkg/info/web.list": list,
			"/etc/cron.daily/web": "", "/var/www/html/a": "", "/proc/net/tcp": "", "/proc/net/udp": "", "/etc/passwd": fmt.Sprintf("root:x:%d:0::/root:/bin/sh\n", os.Getuid())} {
			if err := errors.Join(os.MkdirAll(filepath.Dir(root+path), 0o755), os.WriteFile(root+path, []byte(text), 0o755)); err != nil {
				t.Fatal(err)
			}
		}
		if err := os.Chmod(root+changed, mode); err != nil {
			t.Fatal(err)
		}
		return surveyOf(t, root, nil).take()
	}
	for id, mode := range map[string]os.FileMode{"directory:/etc/cron.daily": 0o700, "file:/etc/cron.daily/web": 0o644, "data:/var/www/html": 0o775} {
		if c, got := compareWith(take(Item{ID: id}.Name(), mode), take("/etc", 0o755), nil); got != "web "+id || c.Differences[0].Command == "" {
			t.Errorf("%s: got %+v", id, c.Differences)
		}
	}
}

func TestATransientUnitGetsNoAdoptCommand(t *testing.T) {
	live := &Inventory{Items: []Item{{ID: "systemd_unit:a.service", Kind: Unit, Unit: inventory.Unit{State: "active"}},
		{ID: "port:81/tcp", Kind: Port, Resource: "systemd_unit:a.service"}}}
	c, _ := compareWith(live, &Inventory{}, nil)
	if len(c.Differences) != 2 || slices.ContainsFunc(c.Differences, func(d Difference) bool { return !strings.Contains(d.Advice, "systemd-run") }) {
		t.Errorf("got %+v", c.Differences)
	}
}

func withUFW() map[string]string {
	files := debian()
	maps.Copy(files, map[string]string{"/etc/default/ufw": "IPV6=no\n", "/etc/ufw/ufw.conf": "", "/etc/ufw/user6.rules": "### RULES ###\n\n### END RULES ###\nCOMMIT\n",
		"/etc/ufw/user.rules": "### RULES ###\n\n### tuple ### allow tcp 22 0.0.0.0/0 any 0.0.0.0/0 in\n-A ufw-user-input -p tcp --dport 22 -j ACCEPT\n\n### END RULES ###\nCOMMIT\n"})
	return files
}

func TestAFailedQueryIsUnknownAndNotEmpty(t *testing.T) {
	files := withUFW()
	for program, kind := range map[string]Kind{"systemctl": Unit, "nft": Firewall, "ufw": Firewall, "iptables-save": Firewall, "postgres": Database, "apt-mark": Package} {
		failed := inventoryOf(t, files, map[string]string{program: "fails"})
		c, got := compareWith(failed, failed, nil)
		named := len(failed.Unknown) == 1 && failed.Unknown[0].Kind == kind && strings.HasSuffix(failed.Unknown[0].Detail, program+" failed")
		if !named || c.ExitCode() != 1 || !strings.Contains(got, "unknown:"+string(kind)) {
			t.Errorf("%s: unknown %v, exit code %d, %s", program, failed.Unknown, c.ExitCode(), got)
		}
	}
}

func TestFirewallRulesAreListedOnce(t *testing.T) {
	live := inventoryOf(t, withUFW(), map[string]string{
		"ufw":           "Status: active",
		"iptables-save": "*filter\n:INPUT DROP [0:0]\n-A INPUT -j ufw-before-input\n-A INPUT -s 10.0.0.1/32 -j DROP\nCOMMIT",
		"nft":           "table ip filter {\n\tchain INPUT {\n\t}\n}\ntable inet own {\n\tchain in {\n\t\tdrop\n\t}\n}",
	})
	const want = "system firewall:ufw, system iptables:-t filter -A INPUT -s 10.0.0.1/32 -j DROP, system nftables_table:inet#own, system ufw:allow in port 22 proto tcp"
	rebuilt := withUFW()
	rebuilt["/etc/ufw/user.rules"], rebuilt["/etc/ufw/user6.rules"] = "deleted", "deleted"
	if c, got := compareWith(live, inventoryOf(t, rebuilt, nil), nil); got != want || c.Differences[3].Command != "ufw_rule:allow-22-tcp" {
		t.Errorf("got %+v", c.Differences)
	}
}

func TestAMissingPackageStandsForWhatItBrings(t *testing.T) {
	pkg := func(name string, automatic bool, depends ...string) Item {
		return Item{ID: "package:" + name, Kind: Package, Application: "a", Package: name, Automatic: automatic, Depends: depends}
	}
	live := &Inventory{Items: []Item{pkg("web", false, "lib"), pkg("lib", false, "loop"), pkg("loop", true, "lib"), pkg("recommended", true),
		{ID: "user:web", Kind: Account, Package: "web"}, {ID: "file:/etc/web", Kind: Configuration, Application: "a", Package: "web", Origin: Modified}}}
	if c, got := compareWith(live, &Inventory{}, nil); got != "a package:web, a file:/etc/web" || len(c.WithPackages) != 4 {
		t.Errorf("got %s, and with the packages %v", got, c.WithPackages)
	}
	if _, got := compareWith(live, &Inventory{Items: live.Items[:3]}, nil); !strings.Contains(got, "package:recommended") {
		t.Errorf("a package that nothing brings: got %s", got)
	}
}

func TestAPackageThatOnlyARebuildHasCountsIfItWasRemoved(t *testing.T) {
	live, rebuilt := debian(), debian()
	live["/var/log/dpkg.log"] = "2026-01-02 03:04:05 remove exim:amd64 1 <none>\n2026-01-02 03:04:06 remove web:amd64 1 <none>\n"
	rebuilt["/var/lib/dpkg/status"] += "\nPackage: exim\nStatus: install ok installed\n\nPackage: nano\nStatus: install ok installed\n"
	c, got := compareWith(inventoryOf(t, live, nil), inventoryOf(t, rebuilt, nil), nil)
	if !strings.HasSuffix(got, " package:exim") || len(c.Differences) != 1 || !slices.Equal(c.OnlyRebuilt, []string{"package:nano"}) {
		t.Errorf("got %+v", c)
	}
}

func TestARandomUDPPortIsNoDifference(t *testing.T) {
	port := func(number, service string) Item {
		return Item{ID: "port:" + number + "/udp", Kind: Port, Application: "a", Resource: service, Ephemeral: true}
	}
	live := &Inventory{Items: []Item{port("40001", "avahi"), port("50000", "game"), port("50001", "game")}}
	if _, got := compareWith(live, &Inventory{Items: []Item{port("40002", "avahi"), port("50000", "game")}}, nil); got != "a port:50001/udp" {
		t.Errorf("got %s", got)
	}
}

func TestAcceptedDifferencesKeepTheirReason(t *testing.T) {
	files := debian()
	maps.Copy(files, map[string]string{"/srv/app/b": "x", "/etc/a.b": "x"})
	live, rebuilt := inventoryOf(t, files, nil), inventoryOf(t, debian(), nil)
	c, got := compareWith(live, rebuilt, map[string]string{"data:*": "backup", "file:/etc/a": "gone", "file:/etc/...": "no expression"})
	if got != "system file:/etc/a.b" || len(c.Accepted) != 1 || c.Accepted[0].Reason != "backup" || c.Accepted[0].Command != "file:/srv/app/b" || len(c.Unused) != 2 {
		t.Errorf("got %+v", c)
	}
	if c, _ := compareWith(live, rebuilt, map[string]string{"*": "all"}); c.ExitCode() != 0 {
		t.Errorf("got %+v", c)
	}
}

func FuzzInventory(f *testing.F) {
	f.Add("table a\n:\n-A\n*\nufw \n0: 7F:50 0 0A 0 0 0 0 0 1\na b c\nu:x:1:1::/:/bin/sh:\na@.service enabled")
	f.Fuzz(func(t *testing.T, text string) {
		files, answers := debian(), map[string]string{}
		for _, path := range strings.Fields("/etc/fstab /etc/passwd /etc/group /etc/hosts /proc/net/tcp /proc/self/mountinfo /var/lib/ucf/hashfile") {
			files[path] = " " + text
		}
		for _, program := range strings.Fields("systemctl ufw nft iptables-save mariadb mariadbd") {
			answers[program] = text
		}
		found := inventoryOf(t, files, answers)
		if c, got := compareWith(found, found, nil); got != "" && c.ExitCode() != 1 {
			t.Errorf("a system differs from itself: %s", got)
		}
		compareWith(found, &Inventory{}, nil)
	})
}

func TestWhatAContainerCannotMountIsNoDifference(t *testing.T) {
	files := debian()
	maps.Copy(files, map[string]string{"/etc/fstab": "tmpfs /srv/a/cache tmpfs rw\n", "/proc/self/mountinfo": "2 1 0:9 / /srv/a/cache rw - tmpfs tmpfs rw\n", "/srv/a/cache/x": "x",
		"/proc/sys/vm/swappiness": "1\n"})
	live, rebuilt := inventoryOf(t, files, nil), debian()
	rebuilt["/proc/sys/vm/swappiness"], rebuilt["/proc/sys/vm/dirty_ratio"] = "1\n", "1\n" // they are the live host's
	c := Compare(live, inventoryOf(t, rebuilt, nil), Catalog{Unapplied: []string{"mount:/srv/a/cache"},
		Declares: func(id string) bool { return id == "mount:/srv/a/cache" }, Adopt: func(...string) string { return "" }})
	if len(c.Differences) != 1 || c.Differences[0].ID != "sysctl:vm.swappiness" {
		t.Errorf("got %+v", c.Differences)
	}
}

func TestUnitStatesThatMeanNothing(t *testing.T) {
	with := func(name, boot, state string) *Inventory {
		it := Item{ID: "systemd_unit:" + name, Kind: Unit, Unit: inventory.Unit{Name: name, Boot: boot, State: state}}
		it.setFields(it.Unit.Fields())
		return &Inventory{Items: []Item{it}}
	}
	for c, differs := range map[[3]string]bool{
		{"apache-htcacheclean.service", "disabled", "active"}: false, {"apache-htcacheclean.service", "enabled", "active"}: true,
		{"a.service", "disabled", "active"}: true, {"a.timer", "masked", "failed"}: false, {"a.timer", "enabled", "failed"}: true,
	} {
		if _, got := compareWith(with(c[0], c[1], c[2]), with(c[0], c[1], "inactive"), nil); (got != "") != differs {
			t.Errorf("%v: got %q", c, got)
		}
	}
}

func TestWhatProgramsProduceIsNotProposedForTheCatalog(t *testing.T) {
	rebuilt := inventoryOf(t, debian(), nil)
	for _, c := range []struct{ path, content, command string }{
		{"/var/mail/ann", "From a", ""},
		{"/var/backups/shop.sql", "CREATE TABLE a", ""},
		{"/srv/app/photo.png", "\x89PNG\x00", ""},
		{"/var/www/shop/robots.txt", "Disallow: /", "directory:/var/www/shop file:/var/www/shop/robots.txt"},
	} {
		files := debian()
		files[c.path] = c.content
		comparison, _ := compareWith(inventoryOf(t, files, nil), rebuilt, nil)
		if found := comparison.Differences; len(found) != 1 || found[0].Command != c.command {
			t.Errorf("%s: got %+v", c.path, found)
		}
	}
}

func TestWhatAPrerequisiteOfRehearsalsEnablesIsNoDifference(t *testing.T) {
	const link = "/etc/systemd/system/multi-user.target.wants/machines.target"
	files := debian()
	files["/var/lib/dpkg/status"] += "\nPackage: systemd-container\nStatus: install ok installed\n"
	files["/var/lib/dpkg/info/systemd-container.list"] = "/lib/systemd/system/machines.target\n"
	files["/usr/lib/systemd/system/machines.target"] = ""
	files[link] = "->/lib/systemd/system/machines.target"
	c, _ := compareWith(inventoryOf(t, files, nil), inventoryOf(t, debian(), nil), nil)
	if slices.ContainsFunc(c.Differences, func(d Difference) bool { return d.ID == "symlink:"+link }) || !slices.Contains(c.OfMachine, "symlink:"+link) {
		t.Errorf("got %+v", c)
	}
}
