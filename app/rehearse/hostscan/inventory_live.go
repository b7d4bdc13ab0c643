package hostscan

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/app/discover"
	"gyrum.ai/internal/system/inventory"
	"gyrum.ai/internal/util/lazy"
)

// machineUnit matches the units for hardware, consoles and the network, which a container does not run, and gyrum's own.
var machineUnit = lazy.Regexp(`^(systemd-|gyrum(-[a-z]+)?[@.]|cloud-|ifup|NetworkManager|networking|dhcpcd|wpa_supplicant|qemu-|open-vm|kmod|keyboard-setup|console-|lvm2|dm-event|mdmonitor|multipathd)`, `getty`)

// unitItem returns the item for a unit, without attributes. A unit of no package is an application of its own.
func (s *survey) unitItem(name string) Item {
	it := Item{ID: "systemd_unit:" + name, Kind: Unit, OfMachine: machineUnit().MatchString(name)}
	stem, _, instance := strings.Cut(strings.TrimSuffix(name, filepath.Ext(name)), "@")
	if instance {
		name = stem + "@" + filepath.Ext(name)
	}
	if owners := slices.Concat(s.owners["/usr/lib/systemd/system/"+name], s.owners["/etc/init.d/"+stem]); owners != nil {
		it.Package = owners[0]
	} else {
		it.Application = discover.RoleName(stem)
	}
	return it
}

// exited is the state of a service that has done its work and stays active.
const exited = "exited"

func (s *survey) addUnits() {
	local := map[string]string{}
	for name, u := range s.facts.Units {
		if !slices.Contains([]string{".service", ".timer", ".socket", ".path"}, filepath.Ext(name)) {
			continue // mounts are read from fstab
		}
		it := s.unitItem(name)
		local["/etc/systemd/system/"+name] = it.Application
		if u.SubState == exited {
			u.State = exited
		}
		it.Unit = u
		it.setFields(u.Fields())
		if !slices.Contains([]string{"static", "indirect", "alias"}, u.Boot) { // those run whenever another unit needs them
			s.add(it)
		}
	}
	for i, it := range s.Items {
		if unit, _, _ := strings.Cut(it.Name(), ".d/"); it.Kind == Configuration && strings.HasPrefix(unit, "/etc/systemd/system/") {
			s.Items[i].Application = cmp.Or(local[unit], s.applications[s.unitItem(filepath.Base(unit)).Package], it.Application)
		}
	}
}

func (s *survey) addPorts() {
	for name, port := range s.facts.Ports {
		var it Item
		if port.Service != "" {
			it = s.unitItem(port.Service)
			it.Resource = it.ID
		}
		reach := "localhost"
		if port.Public {
			reach = "the network"
		}
		it.ID = "port:" + name
		it.Kind = Port
		it.Attributes = map[string]string{"reachable from": reach} // the addresses themselves belong to the machine
		it.Ephemeral = port.Ephemeral()
		s.add(it)
	}
}

var (
	// managedRule matches the kernel rules that ufw, fail2ban and container engines derive from their own state.
	managedRule = lazy.Regexp(`\b(ufw6?-|f2b-|DOCKER|docker0|br-[0-9a-f]{12}|CNI-|KUBE-|LIBVIRT_|NETAVARK)`)
	// iptablesChain matches the chains by which a table of nftables is known to belong to iptables.
	iptablesChain = lazy.Regexp(`(?m)^\tchain (INPUT|OUTPUT|FORWARD|PREROUTING|POSTROUTING) `)
)

func (s *survey) addFirewall() {
	if s.facts.UFW.Installed {
		s.addUFW()
	}
	s.addIPTables(s.facts.Rulesets[inventory.IPTables])
	s.addIPTables(s.facts.Rulesets[inventory.IP6Tables])
	s.addNFTables(s.facts.Rulesets[inventory.NFTables])
}

func (s *survey) addUFW() {
	s.add(Item{ID: "firewall:ufw", Kind: Firewall, Package: "ufw", Attributes: map[string]string{"active": strconv.FormatBool(s.facts.UFW.Active)}})
	rules, err := discover.UFWRules(discover.Host{Root: s.root + "/"})
	s.fail(Firewall, err)
	for rule, id := range rules {
		s.add(Item{ID: "ufw:" + rule, Kind: Firewall, Package: "ufw", Resource: id})
	}
	// These files have the same rules, with comments.
	s.Items = slices.DeleteFunc(s.Items, func(it Item) bool { return it.ID == "file:/etc/ufw/user.rules" || it.ID == "file:/etc/ufw/user6.rules" })
}

func (s *survey) addIPTables(ruleset inventory.Ruleset) {
	table := ""
	for line := range strings.Lines(ruleset.Listing) {
		words := strings.Fields(line)
		rule := strings.Join(words, " ")
		switch {
		case len(words) == 0:
		case rule[0] == '*':
			table = rule[1:]
		case rule[0] == ':' && len(words) > 1 && words[1] == "DROP" && !s.facts.UFW.Active:
			s.add(Item{ID: fmt.Sprintf("%s:-t %s -P %s DROP", ruleset.Tool, table, words[0][1:]), Kind: Firewall})
		case words[0] == "-A" && !managedRule().MatchString(rule):
			s.add(Item{ID: ruleset.Tool + ":-t " + table + " " + rule, Kind: Firewall})
		}
	}
}

func (s *survey) addNFTables(ruleset inventory.Ruleset) {
	_, hasIPTables := s.facts.Rulesets[inventory.IPTables]
	for _, table := range strings.Split("\n"+ruleset.Listing, "\ntable ")[1:] {
		words := strings.Fields(table)
		if len(words) < 2 || !strings.Contains(table, "\tchain ") {
			continue
		}
		family, name := words[0], words[1]
		ofIPTables := hasIPTables && strings.HasPrefix(family, "ip") && iptablesChain().MatchString(table)
		if !ofIPTables && !strings.HasPrefix(name, "f2b-") {
			s.add(Item{ID: "nftables_table:" + family + "#" + name, Kind: Firewall, Package: s.namesake("nftables"),
				Withheld: map[string]string{"rules": inventory.SortChains(table + "\n")}})
		}
	}
}

func (s *survey) addDatabases() {
	for name, role := range s.facts.PostgresRoles {
		s.addPostgres(inventory.KindPostgresRole, name, role.Name, role.Fields())
	}
	for name, database := range s.facts.PostgresDatabases {
		s.addPostgres(inventory.KindPostgresDatabase, name, database.Name, database.Fields())
	}
	s.addInstances()
}

// addPostgres adds a role or a database. Its key differs from its name if it is not in the default cluster.
func (s *survey) addPostgres(kind inventory.Kind, key, name string, fields []inventory.Field) {
	it := Item{ID: string(kind) + ":" + key, Kind: Database, Package: s.namesake("postgresql-common")}
	if key != name {
		it.Resource = string(kind) + ":" + name
	}
	it.setFields(fields)
	s.add(it)
}
