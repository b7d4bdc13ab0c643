package containers

import (
	"context"
	"encoding/json"
	"maps"
	"net/netip"
	"path"
	"strings"
	"testing"

	"gyrum.ai/internal/backend/nftables"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/system/docker"
	"gyrum.ai/internal/system/docker/dockertest"
)

// kernel has the listings of a firewall by the kind of query, or by table.
type kernel map[string]string

func (k kernel) List(_ context.Context, q nftables.Query) (string, error) {
	if q.Kind == nftables.QueryTable {
		return k[q.Table.String()], nil
	}
	return k[q.Kind], nil
}

var withDocker = kernel{nftables.QueryTables: "table ip nat\n", "table ip nat": "table ip nat {\nchain DOCKER {\n}\n}"}

func resource(t *testing.T, kind, name string, fields map[string]any) drift.Resource {
	declared, err := json.Marshal(fields)
	if err != nil {
		t.Fatal(err)
	}
	return drift.Resource{Type: kind, ID: kind + ":" + name, Declared: declared}
}

func ruleset(t *testing.T, text string) drift.Resource {
	res := resource(t, "file", rulesetFile, map[string]any{"path": rulesetFile, "content": text})
	res.Content = &drift.Content{Open: func() ([]byte, error) { return []byte(text), nil }}
	return res
}

func files(texts map[string]string) unitfile.Source {
	return unitfile.Source{
		Target: func(string) string { return "" },
		Read: func(file string) ([]byte, error) {
			if texts[file] == "" {
				return nil, nil
			}
			return []byte(texts[file]), nil
		},
		Names: func(dir string) (names []string, _ error) {
			for file := range texts {
				if below, isBelow := strings.CutPrefix(file, path.Clean(dir)+"/"); isBelow {
					names = append(names, strings.Split(below, "/")[0])
				}
			}
			return names, nil
		},
	}
}

func TestAPublishedPortThatBypassesATable(t *testing.T) {
	input := func(policy, rules string) string {
		return "chain input {\ntype filter hook input priority 0; policy " + policy + "\nct state established accept\niif lo accept\ntcp dport 22 accept\n" + rules + "\n}\n"
	}
	const forward = "chain forward {\ntype filter hook forward priority 0; policy drop\n}\n"
	for name, c := range map[string]struct {
		host, protocol, rules string
		kernel                kernel
		warns                 bool
	}{
		"closed":                  {"0.0.0.0", "tcp", input("drop", ""), nil, true},
		"on the loopback":         {"127.0.0.1", "tcp", input("drop", ""), nil, false},
		"opened anyway":           {"0.0.0.0", "tcp", input("drop", "tcp dport { 443, 8080 } accept"), nil, false},
		"opened on an interface":  {"0.0.0.0", "tcp", input("drop", "iifname eth0 tcp dport 8080 accept"), nil, false},
		"opened for some sources": {"0.0.0.0", "tcp", input("drop", "ip saddr 10.0.0.0/8 tcp dport 8080 accept"), nil, true},
		"opened for a VPN":        {"0.0.0.0", "tcp", input("drop", "iifname wg0 accept"), nil, true},
		"published for the VPN":   {"10.8.0.1", "tcp", input("drop", "iifname wg0 accept"), nil, false},
		"opened for TCP only":     {"0.0.0.0", "udp", input("drop", "tcp dport 8080 accept"), nil, true},
		"opened for UDP":          {"0.0.0.0", "udp", input("drop", "udp dport 8080 accept"), nil, false},
		"everything is open":      {"0.0.0.0", "tcp", input("accept", ""), nil, false},
		"closed by its own rule":  {"0.0.0.0", "tcp", input("accept", "tcp dport 8080 drop"), nil, true},
		"closed for one source":   {"0.0.0.0", "tcp", input("accept", "ip saddr 192.0.2.1 tcp dport 8080 drop"), nil, false},
		"a forward chain":         {"0.0.0.0", "tcp", input("drop", "") + forward, nil, false},
		"an empty forward chain":  {"0.0.0.0", "tcp", input("drop", "") + strings.Replace(forward, "drop", "accept", 1), nil, true},
		"one in another table":    {"0.0.0.0", "tcp", input("drop", ""), kernel{nftables.QueryTables: "table inet f\n", "table inet f": "table inet f {\n" + forward + "}"}, false},
		"Docker's own":            {"0.0.0.0", "tcp", input("drop", ""), kernel{nftables.QueryTables: "table ip filter\n", "table ip filter": "table ip filter {\n" + forward + "}"}, true},
		"rules in DOCKER-USER":    {"0.0.0.0", "tcp", input("drop", ""), kernel{nftables.QueryIPTables: "*filter\n-A DOCKER-USER -i eth0 -j DROP\nCOMMIT\n"}, false},
	} {
		port := docker.Port{Host: netip.AddrPortFrom(netip.MustParseAddr(c.host), 8080), Container: 80, Protocol: c.protocol}
		daemon := dockertest.Start(t, webWith(func(c *docker.Container) { c.Ports = []docker.Port{port} })...)
		table := resource(t, "nftables_table", "inet#edge", map[string]any{"family": "inet", "name": "edge", "rules": c.rules})
		for _, res := range []drift.Resource{table, ruleset(t, "flush ruleset\ntable inet filter {\n"+c.rules+"}\n")} {
			f := Firewall{Docker: daemon.Reader, Lister: c.kernel, Resources: []drift.Resource{res}, Files: files(nil)}
			got := f.Warnings(t.Context(), &res, nil, nil)
			warns := len(got) == 1 && strings.Contains(got[0].Text, "8080/"+c.protocol+" of shop-web-1")
			if !Concerns(&res, false) || warns != c.warns {
				t.Errorf("%s, %s: %+v", name, res.Type, got)
			}
		}
	}
}

func TestThePlanOfAFirstForwardChainNamesThePortsThatItCloses(t *testing.T) {
	const rules = "chain input {\ntype filter hook input priority 0; policy drop\n}\n" +
		"chain forward {\ntype filter hook forward priority 0; policy drop\n}\n"
	port := docker.Port{Host: netip.MustParseAddrPort("0.0.0.0:8080"), Container: 80, Protocol: "tcp"}
	daemon := dockertest.Start(t, webWith(func(c *docker.Container) { c.Ports = []docker.Port{port} })...)
	table := resource(t, "nftables_table", "inet#f", map[string]any{"family": "inet", "name": "f", "rules": rules})
	f := Firewall{Docker: daemon.Reader, Lister: kernel{}, Resources: []drift.Resource{table}, Files: files(nil)}
	write := &drift.Decision{Verb: drift.Write}

	got := f.Warnings(t.Context(), &table, nil, write)
	if len(got) != 1 || !strings.Contains(got[0].Text, "may close ports that Docker publishes: 8080/tcp") {
		t.Errorf("the first plan has %+v", got)
	}

	f.Lister = kernel{nftables.QueryTables: "table inet f\n", "table inet f": "table inet f {\n" + rules + "}"}
	if got = f.Warnings(t.Context(), &table, nil, write); len(got) > 0 {
		t.Errorf("a later plan has %+v", got)
	}
}

func TestAPlanThatFlushesDockersRules(t *testing.T) {
	const flushing, careful = "flush ruleset\ntable inet f {\n}\n", "# not flush ruleset\nflush table inet f\n"
	unit := resource(t, "systemd_unit", "nftables.service", map[string]any{"name": "nftables.service"})
	follower := resource(t, "systemd_unit", docker.Service, map[string]any{"name": docker.Service, "restart_on": []string{"file:" + rulesetFile}})
	command := func(run string) drift.Resource { return resource(t, "command", "c", map[string]any{"run": run}) }
	start := func(params string) drift.Decision { return drift.Decision{Verb: drift.Start, Params: []byte(params)} }
	restart, reload, write, run := start(`{"restart":true}`), start(`{"reload":true}`), drift.Decision{Verb: drift.Write}, drift.Decision{Verb: drift.Run}
	for name, c := range map[string]struct {
		res    drift.Resource
		action drift.Decision
		conf   string
		others []drift.Resource
		files  map[string]string
		kernel kernel
		warns  bool
	}{
		"the file":                 {res: ruleset(t, flushing), action: write, kernel: withDocker, warns: true},
		"its mode":                 {res: ruleset(t, flushing), action: drift.Decision{Verb: drift.Chmod}, kernel: withDocker},
		"a careful file":           {res: ruleset(t, careful), action: write, conf: flushing, kernel: withDocker},
		"a reload":                 {res: unit, action: reload, conf: flushing, kernel: withDocker, warns: true},
		"a careful reload":         {res: unit, action: reload, conf: flushing, others: []drift.Resource{ruleset(t, careful)}, kernel: withDocker},
		"a restart stops the unit": {res: unit, action: restart, conf: careful, kernel: withDocker, warns: true},
		"a stop":                   {res: unit, action: drift.Decision{Verb: drift.Stop}, kernel: withDocker, warns: true},
		"only a daemon-reload":     {res: unit, action: start(`{"daemon_reload":true}`), conf: flushing, kernel: withDocker},
		"a drop-in without a stop": {res: unit, action: restart, conf: careful, kernel: withDocker,
			files: map[string]string{"/etc/systemd/system/nftables.service.d/keep.conf": "[Service]\nExecStop=\n"}},
		"Docker is a part of it": {res: unit, action: restart, conf: flushing, kernel: withDocker,
			files: map[string]string{"/etc/systemd/system/docker.service": "[Unit]\nPartOf=nftables.service\n"}},
		"Docker restarts after it": {res: unit, action: reload, conf: flushing, others: []drift.Resource{follower}, kernel: withDocker},
		"Docker has no rules":      {res: unit, action: reload, conf: flushing},
		"a command":                {res: command("nft flush ruleset"), action: run, kernel: withDocker, warns: true},
		"a command that loads":     {res: command("nft -f " + rulesetFile), action: run, conf: flushing, kernel: withDocker, warns: true},
		"a command that tests":     {res: command("nft -c -f " + rulesetFile), action: run, conf: flushing, kernel: withDocker},
		"a command that restarts":  {res: command("systemctl restart nftables"), action: run, kernel: withDocker, warns: true},
	} {
		texts := map[string]string{rulesetFile: c.conf, "/usr/lib/systemd/system/nftables.service": "[Service]\nExecStart=/usr/sbin/nft -f /etc/nftables.conf\n" +
			"ExecReload=/usr/sbin/nft -f /etc/nftables.conf\nExecStop=/usr/sbin/nft flush ruleset\n"}
		maps.Copy(texts, c.files)
		f := Firewall{Docker: dockertest.Start(t).Reader, Lister: c.kernel, Resources: append(c.others, c.res), Files: files(texts)}
		got := f.Warnings(t.Context(), &c.res, []byte(`{"active":true}`), &c.action)
		if !Concerns(&c.res, true) || (len(got) == 1) != c.warns {
			t.Errorf("%s: %+v", name, got)
		}
	}
}
