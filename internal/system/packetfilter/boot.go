package packetfilter

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/tool"
)

// Timeout limits each command of the test of the next boot.
const Timeout = 30 * time.Second

var mentionsFirewall = lazy.Regexp(`(?i)firewall|netfilter|ip6?tables|\bnft`)

// Loaders returns the enabled services that run once at boot and have to do with a firewall, by their own description or commands.
// The error is that of systemctl.
func Loaders(ctx context.Context) (units []string, err error) {
	query := []string{"--property=Id,Type,Description,ExecStart", "--"}
	links, _ := filepath.Glob("/etc/systemd/system/*.target.*/*.service") // the pattern is valid
	for _, link := range links {
		if name := filepath.Base(link); !strings.HasSuffix(name, "@.service") {
			query = append(query, name)
		}
	}
	listing, err := tool.Systemctl(ctx, Timeout, "show", query...)
	for block := range strings.SplitSeq(listing, "\n\n") {
		unit := unitfile.Parse("", []byte(block))
		name := strings.Join(unit.Values("", "Id"), "")
		runsOnce := slices.Contains(unit.Values("", "Type"), "oneshot")
		if runsOnce && mentionsFirewall().MatchString(block) {
			units = append(units, name)
		}
	}
	slices.Sort(units)
	return slices.Compact(units), err
}

// startScript returns a shell script that does what starting a unit would do. systemd quotes words much as the shell does.
func startScript(unit unitfile.Settings) string {
	lines := []string{"set -ae"}
	for _, assignments := range unit.Values("Service", "Environment") {
		lines = append(lines, "export "+assignments)
	}
	for _, file := range unit.Values("Service", "EnvironmentFile") {
		lines = append(lines, fmt.Sprintf("if test -e %s; then . %[1]s; fi", strings.TrimPrefix(file, "-")))
	}
	for _, key := range []string{"ExecStartPre", "ExecStart", "ExecStartPost"} {
		for _, line := range unit.Values("Service", key) {
			command := strings.TrimLeft(line, "-+!:")
			if mayFail := line[0] == '-'; mayFail {
				command += " || true"
			}
			lines = append(lines, command)
		}
	}
	return strings.Join(lines, "\n")
}

// Outcome is how a command has ended, with its whole output.
type Outcome struct {
	Exit   int
	Stdout string
}

// Copy runs shell scripts, one after the other, in a private copy of the host with a network namespace of its own.
type Copy func(ctx context.Context, scripts []string) ([]Outcome, error)

// Boot is the rule set of the next boot.
type Boot struct {
	Listing
	// Failure says which loader has failed, or is "". The listing then has what was loaded nevertheless.
	Failure string
}

// LoadBoot starts the loaders in a copy, and lists the rules for the IP version of an address.
func LoadBoot(ctx context.Context, loaders []string, address netip.Addr, run Copy) (Boot, error) {
	if len(loaders) == 0 {
		return Boot{}, nil
	}
	scripts := []string{standIns()}
	for _, unit := range loaders {
		settings, err := unitfile.NewFinder(unitfile.Disk()).Find(unit).Settings()
		if err != nil {
			return Boot{}, fmt.Errorf("the files of %s could not be read: %w", unit, err)
		}
		scripts = append(scripts, startScript(settings.InEffect()))
	}
	outcomes, err := run(ctx, append(scripts, IptablesFor(address).Save, strings.Join(ListNftables, " ")))
	if err != nil {
		return Boot{}, err
	}
	listed := outcomes[len(scripts):]
	b := Boot{Listing: Listing{Iptables: listed[0].Stdout, Nftables: listed[1].Stdout}}
	for i, unit := range loaders {
		if code := outcomes[i+1].Exit; code != 0 {
			b.Failure = fmt.Sprintf("%s ended with exit code %d", unit, code)
		}
	}
	return b, nil
}

// standIns returns a script that adds this host's interfaces to the private network, because nft rejects a rule such as "iif eth0" without
// them. Those of containers come later than the firewall.
func standIns() (script string) {
	devices, _ := net.Interfaces() // a rule that needs one then fails, which is reported
	for _, d := range devices {
		if d.Flags&net.FlagLoopback == 0 && !strings.HasPrefix(d.Name, "veth") {
			script += "ip link add name " + tool.ShellQuote(d.Name) + " type veth\n"
		}
	}
	return script
}
