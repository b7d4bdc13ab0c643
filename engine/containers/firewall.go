package containers

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/internal/backend/nftables"
	"gyrum.ai/internal/backend/ufw"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/system/docker"
	"gyrum.ai/internal/system/livestate"
	"gyrum.ai/internal/util/canonical"
	"gyrum.ai/internal/util/lazy"
)

// rulesetFile is what nftables.service loads.
const rulesetFile = "/etc/nftables.conf"

var (
	firewallUnit = lazy.Regexp(`nft|firewall`)
	// loadedFile finds the file that a command passes to nft, and unitJob the job that a command gives to nftables.service.
	loadedFile = lazy.Regexp(`\bnft\s+(?:-f|--file)\s+(/[^\s;&|"']+)`)
	unitJob    = lazy.Regexp(`\bsystemctl\s+(stop|restart|reload)\s+nftables\b`)
	// dockerTables are the tables in which Docker keeps its rules, with iptables or without.
	dockerTables = []nftables.Table{{Family: "ip", Name: "nat"}, {Family: "ip", Name: "docker-bridges"}}
)

// Firewall finds where a declared nftables firewall and Docker defeat each other. Package ufw has the warning for its own rules. A query
// that fails leads to no warning, since the check of the firewall or the verdict reports the failure.
type Firewall struct {
	Docker    docker.Reader
	Lister    nftables.Lister
	Resources []drift.Resource
	// Files has the host's unit files and rule sets.
	Files unitfile.Source
}

// Concerns reports whether Warnings may have something to say about a resource. It asks nothing of the host.
func Concerns(res *drift.Resource, acts bool) bool {
	_, _, isTable := nftables.Declared(res)
	kind, name := res.Owned()
	mayLoad := kind == drift.Unit && firewallUnit().MatchString(name) || acts && strings.Contains(declares.Script(res), "nft")
	return isTable || kind == drift.File && name == rulesetFile || acts && mayLoad
}

// ReadsFirewall reports whether the warnings about some resources may list the kernel's rules, for which a check must keep a privilege.
func (h Host) ReadsFirewall(resources []drift.Resource) bool {
	isConcerned := slices.ContainsFunc(resources, func(res drift.Resource) bool { return Concerns(&res, true) })
	if !isConcerned || h.Docker.Root == "" {
		return false
	}
	_, err := os.Stat(path.Join(h.Docker.Root, docker.Socket))
	return err == nil
}

// Warnings returns those about a resource. action is nil unless the plan changes it.
func (f Firewall) Warnings(ctx context.Context, res *drift.Resource, observed []byte, action *drift.Decision) (found []drift.Reason) {
	state, err := f.Docker.Read(ctx)
	if err != nil || state.Daemon != docker.Running || f.Lister == nil {
		return nil
	}
	tables := f.tablesOf(res)
	ports := closedPorts(state.Containers, tables)
	willFilter := slices.ContainsFunc(tables, nftables.FiltersForwarding)
	if len(ports) > 0 && (!willFilter || action != nil) && !f.filtersForwarding(ctx) {
		text := "ports that Docker publishes bypass the input chain: " + strings.Join(livestate.Abridged(ports), ", ") +
			"; publish them on 127.0.0.1, filter them in a forward chain, or accept them if they are public"
		if willFilter {
			text = "the new forward chain may close ports that Docker publishes: " + strings.Join(ports, ", ") +
				"; list those that must stay open"
		}
		found = append(found, drift.Reason{Code: "firewall-gap", Text: text})
	}
	if len(ports) > 0 {
		found = append(found, f.skippedBridges(ctx, state.Containers, tables)...)
	}
	if action != nil && f.flushes(res, observed, action) && !f.restartsDocker(res) && f.hasDockersRules(ctx) {
		found = append(found, drift.Reason{Code: "firewall-gap", Text: "flush ruleset would delete Docker's rules, and containers would lose their " +
			"network until Docker restarts; declare your rules as an nftables_table, or add " + res.ID + " to restart_on of " + docker.Service})
	}
	return found
}

// tablesOf returns the rules of the tables for IPv4 that a resource declares.
func (f Firewall) tablesOf(res *drift.Resource) []string {
	table, rules, isTable := nftables.Declared(res)
	if isTable && table.SeesIPv4() {
		return []string{rules}
	}
	if declares.Path(res) == rulesetFile && declares.Content(res) {
		return nftables.IPv4Tables(f.planned(rulesetFile))
	}
	return nil
}

// planned returns the text that a file has after the apply, or "" if that is unknown.
func (f Firewall) planned(file string) string {
	read := func() ([]byte, error) { return f.Files.Read(file) }
	for i := range f.Resources {
		res := &f.Resources[i]
		if declares.Path(res) == file && res.Content != nil && res.Content.Open != nil {
			read = res.Content.Open
		}
	}
	text, err := read()
	if err != nil {
		return ""
	}
	return string(text)
}

// closedPorts describes the published ports that one of some tables is meant to close.
func closedPorts(all []docker.Container, tables []string) (closed []string) {
	for _, c := range all {
		for _, p := range c.Ports {
			address := p.Host.Addr()
			port := strconv.Itoa(int(p.Host.Port()))
			closes := func(rules string) bool { return nftables.Closes(rules, p.Protocol, port, !address.IsUnspecified()) }
			if address.Is4() && !address.IsLoopback() && slices.ContainsFunc(tables, closes) {
				closed = append(closed, fmt.Sprintf("%s/%s of %s", port, p.Protocol, c.Name))
			}
		}
	}
	return slices.Compact(closed)
}

// bridgeOption is the option of a network that names its bridge.
const bridgeOption = "com.docker.network.bridge.name"

// skippedBridges returns a warning for each container whose closed ports are published on a bridge
// that the tables do not recognize.
func (f Firewall) skippedBridges(ctx context.Context, all []docker.Container, tables []string) (found []drift.Reason) {
	for _, c := range all {
		ports := closedPorts([]docker.Container{c}, tables)
		if len(ports) == 0 {
			continue
		}

		i := slices.IndexFunc(c.Networks, func(network string) bool { return f.skips(ctx, tables, network) })
		if i >= 0 {
			text := fmt.Sprintf("the forward chain does not recognize the bridge of Docker's network %s, so it "+
				"cannot close %s; remove the network's option %s, or choose a name that begins with docker",
				c.Networks[i], strings.Join(livestate.Abridged(ports), ", "), bridgeOption)
			found = append(found, drift.Reason{Code: "firewall-gap", Text: text})
		}
	}
	return found
}

// skips reports whether a network has a bridge with a chosen name that one of the tables skips.
func (f Firewall) skips(ctx context.Context, tables []string, name string) bool {
	network, err := f.Docker.Shared(ctx, docker.Network, name)
	if err != nil || network == nil || network.Internal || network.Options[bridgeOption] == "" {
		return false
	}

	return slices.ContainsFunc(network.IPAM.Config, func(s docker.Subnet) bool {
		subnet, err := netip.ParsePrefix(s.Subnet)
		skips := func(rules string) bool { return nftables.SkipsBridge(rules, network.Options[bridgeOption], subnet) }
		return err == nil && subnet.Addr().Is4() && slices.ContainsFunc(tables, skips)
	})
}

// filtersForwarding reports whether somebody has loaded rules for the packets that Docker forwards.
func (f Firewall) filtersForwarding(ctx context.Context) bool {
	if ufw.ParseLive(f.list(ctx, nftables.Query{Kind: nftables.QueryIPTables})).FiltersDocker() {
		return true
	}
	return slices.ContainsFunc(f.loadedTables(ctx), func(t nftables.Table) bool {
		isDockers := t.Family == "ip" && slices.Contains([]string{"filter", "nat", "raw", "docker-bridges"}, t.Name)
		return t.SeesIPv4() && !isDockers && nftables.FiltersForwarding(f.rulesOf(ctx, t))
	})
}

// hasDockersRules reports whether Docker keeps its rules in nftables. It does not with iptables-legacy, or with "iptables": false.
func (f Firewall) hasDockersRules(ctx context.Context) bool {
	return slices.ContainsFunc(f.loadedTables(ctx), func(t nftables.Table) bool {
		return slices.Contains(dockerTables, t) && (t.Name != "nat" || strings.Contains(f.rulesOf(ctx, t), "chain DOCKER"))
	})
}

func (f Firewall) loadedTables(ctx context.Context) []nftables.Table {
	return nftables.ParseTables(f.list(ctx, nftables.Query{Kind: nftables.QueryTables}))
}

func (f Firewall) rulesOf(ctx context.Context, t nftables.Table) string {
	return nftables.Stable(f.list(ctx, nftables.Query{Kind: nftables.QueryTable, Table: t}))
}

func (f Firewall) list(ctx context.Context, q nftables.Query) string {
	listing, err := f.Lister.List(ctx, q)
	if err != nil {
		return ""
	}
	return listing
}

// flushes reports whether an action runs flush ruleset, or writes it into the file that nftables.service loads.
func (f Firewall) flushes(res *drift.Resource, observed []byte, action *drift.Decision) bool {
	switch kind, name := res.Owned(); kind {
	case drift.Unit:
		return f.jobFlushes(name, jobOf(observed, action))
	case drift.File:
		return action.Verb == drift.Write && declares.Content(res) && nftables.Flushes(f.planned(name))
	}
	script := declares.Script(res)
	job := unitJob().FindStringSubmatch(script)
	return f.commandFlushes(script) || job != nil && f.jobFlushes("nftables.service", job[1])
}

// jobOf returns what systemd does for the action on a unit, or "" if the action changes only its files.
func jobOf(observed []byte, action *drift.Decision) string {
	params := canonical.Members(action.Params)
	isActive := drift.IsRunning(observed)
	switch {
	case action.Verb == drift.Start && !isActive:
		return "start"
	case action.Verb == drift.Stop && isActive:
		return "stop"
	case string(params.Get("restart")) == "true":
		return "restart"
	case string(params.Get("reload")) == "true":
		return "reload"
	}
	return ""
}

// commandsOfJobs has the settings whose commands each job runs.
var commandsOfJobs = map[string][]string{"start": {"ExecStart"}, "stop": {"ExecStop"}, "restart": {"ExecStop", "ExecStart"}, "reload": {"ExecReload"}}

func (f Firewall) jobFlushes(unit, job string) bool {
	takesDockerAlong := (job == "stop" || job == "restart") && slices.Contains(f.settings(docker.Service).Words("Unit", "PartOf"), unit)
	settings := f.settings(unit)
	return !takesDockerAlong && slices.ContainsFunc(commandsOfJobs[job], func(key string) bool {
		return slices.ContainsFunc(settings.Values("Service", key), f.commandFlushes)
	})
}

func (f Firewall) settings(unit string) unitfile.Settings {
	settings, err := unitfile.NewFinder(f.Files).Find(unit).Settings()
	if err != nil {
		return nil
	}
	return settings.InEffect()
}

func (f Firewall) commandFlushes(command string) bool {
	file := loadedFile().FindStringSubmatch(command)
	return nftables.Flushes(command) || file != nil && nftables.Flushes(f.planned(file[1]))
}

// restartsDocker reports whether the catalog restarts Docker after a change of the rules, so that Docker writes its own again.
func (f Firewall) restartsDocker(changed *drift.Resource) bool {
	for i := range f.Resources {
		kind, name := f.Resources[i].Owned()
		if kind == drift.Unit && name == docker.Service {
			inputs := string(f.Resources[i].Field("restart_on"))
			return strings.Contains(inputs, `"`+changed.ID+`"`) || strings.Contains(inputs, rulesetFile) || strings.Contains(inputs, ":nftables.service")
		}
	}
	return false
}
