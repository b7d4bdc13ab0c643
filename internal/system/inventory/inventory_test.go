package inventory

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/internal/format/procnet"
	"gyrum.ai/internal/format/systemctl"
)

// fakeHost is a host in a temporary directory.
type fakeHost struct {
	files map[string]string
	// answers has the output of each installed program, or of each subcommand of systemctl.
	answers  map[string]string
	clusters []Cluster
	// failing is the key of the answer that is an error instead.
	failing string
}

func server() fakeHost {
	return fakeHost{
		files: map[string]string{
			"/etc/passwd":   "root:x:0:0::/root:/bin/sh\nann:x:1000:100::/home/ann:/bin/sh\n",
			"/etc/group":    "users:x:100:\nadm:x:4:ann\n",
			"/etc/shadow":   "root:*:1::::::\nann:$y$a:0:0:90:7::20000:\n",
			"/proc/net/tcp": "0: 00000000:0016 00000000:0000 0A 0 0 0 0 0 1\n",
			"/proc/net/udp": "",
		},
		answers: map[string]string{
			"list-packages":   "nginx",
			"list-unit-files": "nginx.service enabled enabled",
			"list-units":      "nginx.service loaded active running",
			"iptables-save":   "-A INPUT -j DROP",
			"nft":             "table inet a {\n\tchain b {\n\t\tdrop\n\t}\n}",
			"ufw":             "Status: active",
		},
		clusters: []Cluster{{Name: "15/main", Port: 5432, Roles: []PostgresRole{{Name: "app"}}}},
	}
}

func (h fakeHost) reader(t testing.TB) *Reader {
	t.Helper()
	root := t.TempDir()
	for path, text := range h.files {
		if err := errors.Join(os.MkdirAll(filepath.Dir(root+path), 0o755), os.WriteFile(root+path, []byte(text), 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	return &Reader{
		Root: root,
		ListInstances: func(context.Context) ([]Instance, []Unknown) {
			if h.failing == "mariadb" {
				return nil, []Unknown{{Part: Instances, Source: "mysql_database", Detail: "mariadb failed"}}
			}
			return []Instance{{Type: "mysql_database", Name: "shop"}}, nil
		},
		Run: func(_ context.Context, argv ...string) (string, error) {
			key := argv[0]
			if key == "systemctl" {
				key = argv[1]
			}
			if key == h.failing {
				return "", errors.New(key + " failed")
			}
			return h.answers[key], nil
		},
		Installed: func(program string) bool {
			_, installed := h.answers[program]
			return installed
		},
		ListPackages: func(ask func(...string) string) []Package {
			var all []Package
			for name := range strings.FieldsSeq(ask("list-packages")) {
				all = append(all, Package{Name: name, Status: "installed"})
			}
			return all
		},
		ListClusters: func(context.Context, map[string]User) []Cluster { return h.clusters },
	}
}

func (h fakeHost) read(t testing.TB) Facts { return h.reader(t).Read(t.Context(), All()...) }

func differing(first, second Facts) string {
	var keys []string
	for _, d := range Compare(first, second) {
		keys = append(keys, d.String())
	}
	return strings.Join(keys, ", ")
}

func TestEveryKindIsRead(t *testing.T) {
	f := server().read(t)
	const want = "firewall iptables, firewall nftables, group adm, group users, membership ann#adm, mysql_database shop, package nginx, " +
		"port 22/tcp, postgres_role app, unit nginx.service, user ann, user root"
	if got := differing(Facts{Hostname: f.Hostname}, f); got != want || len(f.Unknown) > 0 || !f.UFW.Active {
		t.Errorf("got %s, with the unknowns %v", got, f.Unknown)
	}
	ann := f.Users["ann"]
	if ann.Group != "users" || !ann.PasswordExpired || ann.Aging.Max.N != 90 || f.Users["root"].Hash != NoPassword {
		t.Errorf("got %+v", f.Users)
	}
}

func TestAFailedQueryIsUnknownAndHidesOnlyItsOwnFacts(t *testing.T) {
	before := server().read(t)
	for failing, part := range map[string]Part{"list-packages": Packages, "list-unit-files": UnitFiles, "list-units": Units,
		"iptables-save": Firewall, "nft": Firewall, "ufw": UFW, "mariadb": Instances} {
		h := server()
		h.failing = failing
		h.clusters[0].Roles = nil
		after := h.read(t)
		if len(after.Unknown) != 1 || after.Unknown[0].Part != part || after.Unknown[0].Detail != failing+" failed" {
			t.Errorf("%s: the unknowns are %+v", failing, after.Unknown)
		}
		if got := differing(before, after); got != "postgres_role app" {
			t.Errorf("%s: the differences are %s", failing, got)
		}
	}
}

func TestAClusterThatCannotBeReadHidesNoOther(t *testing.T) {
	h := server()
	h.clusters = append(h.clusters, Cluster{Name: "15/second", Port: 5433, Roles: []PostgresRole{{Name: "app"}}})
	before := h.read(t)
	h.clusters = []Cluster{{Name: "15/main", Err: errors.New("no login")}, {Name: "15/second", Port: 5433}}
	after := h.read(t)
	want := Unknown{Part: Postgres, Source: "15/main", Detail: "PostgreSQL cluster 15/main: no login"}
	if got := differing(before, after); got != "postgres_role app@5433" || !slices.Equal(after.Unknown, []Unknown{want}) {
		t.Errorf("got %s, with the unknowns %+v", got, after.Unknown)
	}
}

func TestADamagedLineIsUnknownAndHidesNoAccount(t *testing.T) {
	h := server()
	h.files["/etc/passwd"] += "broken\nbob:x:1001:100::/:/bin/sh\n"
	after := h.read(t)
	if got := differing(server().read(t), after); got != "user bob" || len(after.Unknown) != 1 || !strings.HasPrefix(after.Unknown[0].Detail, "/etc/passwd, line 3") {
		t.Errorf("got %s, with the unknowns %+v", got, after.Unknown)
	}
}

func TestRefreshKeepsTheOtherPartsAndTheOriginal(t *testing.T) {
	h := server()
	h.failing = "nft"
	first := h.read(t)
	h.failing = "list-units"
	h.answers["list-packages"] = ""
	second := h.reader(t).Refresh(t.Context(), first, Units)
	h.failing = ""
	third := h.reader(t).Refresh(t.Context(), second, Firewall)
	if len(first.Unknown) != 1 || len(second.Unknown) != 2 || len(third.Unknown) != 1 || third.Unknown[0].Part != Units {
		t.Errorf("the unknowns are %v, %v and %v", first.Unknown, second.Unknown, third.Unknown)
	}
	if unread := h.reader(t).Read(t.Context(), All()[1:]...).Unread(); !slices.Equal(unread, All()[:1]) {
		t.Errorf("the unread parts are %v", unread)
	}
	if !first.Units["nginx.service"].Active() || len(third.Packages) != 1 {
		t.Errorf("got %+v and %+v", first.Units, third.Packages)
	}
}

func TestATransientUnitCountsOnlyIfItIsLoaded(t *testing.T) {
	h := server()
	h.answers["list-unit-files"] = "backup.service transient -\nworker.service transient -\n"
	h.answers["list-units"] = "worker.service loaded active running\n"
	if units := h.read(t).Units; len(units) != 1 || !units["worker.service"].Active() {
		t.Errorf("got %v", units)
	}
}

func TestNoServiceRunsWithoutSystemdButASilentSystemdIsAnError(t *testing.T) {
	silent := errors.New("systemctl gave no answer")
	absent := fmt.Errorf("systemd cannot be asked: %w", systemctl.NoManager("PID 1 is not systemd"))
	for failure, want := range map[error]error{absent: nil, silent: silent} {
		r := Reader{Run: func(context.Context, ...string) (string, error) { return "", failure }}
		running, err := r.RunningServices(t.Context())
		if len(running) > 0 || !errors.Is(err, want) {
			t.Errorf("%v: got %v and the error %v", failure, running, err)
		}
	}
}

func TestAPortHasTheAddressesOfBothFamilies(t *testing.T) {
	h := server()
	h.files["/proc/net/tcp"] = "0: 7F00007F:0016 0:0 0A 0 0 0 0 0 1\n1: 7F00007F:0019 0:0 0A 0 0 0 0 0 2\n2: 7F00007F:9C41 0:16 01 0 0 0 0 0 3\n"
	h.files["/proc/net/tcp6"] = "0: " + strings.Repeat("0", 32) + ":0016 0:0 0A 0 0 0 0 0 4\n"
	ports := h.read(t).Ports
	if ssh := ports["22/tcp"]; len(ports) != 2 || !ssh.Public || !slices.Equal(ssh.Addresses, []string{"127.0.0.127", "::"}) || ports["25/tcp"].Public {
		t.Errorf("got %+v", ports)
	}
}

func TestHighPorts(t *testing.T) {
	with := func(numbers ...uint16) Facts {
		f := Facts{Ports: map[string]Port{}}
		for _, number := range numbers {
			port := Port{Number: number, Protocol: procnet.TCP}
			f.Ports[port.Name()] = port
		}
		return f
	}
	if MayBeRandom("40000/tcp", with(40000), with()) {
		t.Error("a port that has no counterpart is taken for random")
	}
	a := with(40000)
	b := with(40003, 80)
	if !MayBeRandom("40000/tcp", a, b) || !MayBeRandom("40003/tcp", a, b) || MayBeRandom("80/tcp", a, b) {
		t.Error("only the two high ports may be random")
	}
}

func TestTheNameOfAUFWProfileIsNoDifference(t *testing.T) {
	for rule, want := range map[string]string{
		`-A in --dport 22 -m comment --comment "\'dapp_OpenSSH\'" -j ACCEPT`: "-A in --dport 22 -j ACCEPT",
		`-A in -m comment --comment "mine" -j ACCEPT`:                        `-A in -m comment --comment "mine" -j ACCEPT`,
		"tcp dport 22  counter accept":                                       "tcp dport 22 counter accept",
	} {
		if got := (Ruleset{Tool: IPTables, Listing: rule}).Rules(); got != want {
			t.Errorf("%s: got %s", rule, got)
		}
	}
}

// Whatever the tables contain, a host equals itself after a trip through JSON, and a user that is added to it is the one difference.
func FuzzTables(f *testing.F) {
	f.Add("0: 00000000:0050 00:00 0A 0 0 0 0 0 1\nu:x:1:1::/:/bin/sh\ng:x:1:u\na.service loaded active running\ntable a\n\tb\n\t}\nmysql_user:a")
	f.Fuzz(func(t *testing.T, text string) {
		text = strings.ToValidUTF8(text, "?")
		h := server()
		for path := range h.files {
			h.files[path] = text
		}
		for program := range h.answers {
			h.answers[program] = text
		}
		before := h.read(t)

		var decoded Facts
		encoded, err := json.Marshal(before)
		if err := errors.Join(err, json.Unmarshal(encoded, &decoded)); err != nil {
			t.Fatal(err)
		}
		if got := differing(before, decoded); got != "" {
			t.Errorf("the host differs from itself: %s", got)
		}

		name := fmt.Sprintf("u%0*d", len(text), 0) // it is longer than any name in the text
		h.files["/etc/passwd"] += "\n" + name + ":x:7:7::/:/bin/sh\n"
		if got := differing(before, h.read(t)); got != "user "+name {
			t.Errorf("after adding a user, the differences are: %s", got)
		}
	})
}
