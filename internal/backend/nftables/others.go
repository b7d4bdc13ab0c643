package nftables

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/declares"
)

// inputPolicies returns the policies of the filter chains that a listing has on the input hook.
func inputPolicies(listing string) (policies []string) {
	for line := range strings.Lines(listing) {
		if _, policy, found := strings.Cut(line, " policy "); found && strings.Contains(line, "type filter hook input ") {
			policies = append(policies, strings.Trim(policy, "; \t\n"))
		}
	}
	return policies
}

// otherTableWarning names another table that drops incoming packets for a port which the listing
// of a table accepts, if there is one.
// A packet must pass the chains of all tables.
func otherTableWarning(ctx context.Context, r Host, own Table, live string) drift.Reason {
	if len(inputPolicies(live)) == 0 {
		return drift.Reason{}
	}
	return OtherTableWarning(ctx, r, []Table{own}, acceptedPorts(live))
}

// OtherTableWarning is otherTableWarning for ports that some tables accept. A port can have a
// protocol, as in 53/udp.
func OtherTableWarning(ctx context.Context, r Host, own []Table, accepted []string) (note drift.Reason) {
	if len(accepted) == 0 {
		return note
	}

	for _, other := range r.LoadedTables(ctx) {
		overlaps := func(t Table) bool {
			return other.Family == t.Family || other.Family == "inet" || t.Family == "inet" && strings.HasPrefix(other.Family, "ip")
		}
		if slices.Contains(own, other) || !slices.ContainsFunc(own, overlaps) {
			continue
		}
		rules, _, _ := r.LoadedRules(ctx, other) // only for a warning
		declared := declarationOf(r, other)
		isRemoved := declared != nil && declared.Text("state") == "absent"
		if isRemoved || !slices.Contains(inputPolicies(rules), "drop") {
			continue
		}

		// A host may close IPv6 as a whole on purpose.
		mayBeIntended := other.Family == "ip6" && slices.ContainsFunc(own, Table.SeesIPv4)
		isOfCatalog := declared != nil || isInOtherResources(r, other)
		for _, entry := range accepted {
			port, protocol, _ := strings.Cut(entry, "/")
			drops := overlooksIn(protocol, rules, port)
			effect := " drops incoming packets for the port " + port +
				", so accepting it here has no effect; open it there too"
			switch {
			case drops && declared != nil:
				text := "the " + other.String() + " of the role " + declared.Role + effect
				note = cmp.Or(note, drift.Reason{Code: drift.Overruled, Text: text})
			case drops && isOfCatalog:
				note = cmp.Or(note, drift.Reason{Code: drift.Overruled, Text: "the " + other.String() + effect})
			case drops && !mayBeIntended:
				text := "the undeclared " + other.String() + effect + ", or remove that table"
				return drift.Reason{Code: "port-dropped", Text: text}
			case declared == nil && !slices.Contains(strings.FieldsFunc(rules, isNoDigit), port):
				text := "the " + other.String() +
					" drops incoming packets by default and does not name the port " + port +
					", so accepting it here may have no effect; open it there too, or remove that table"
				note = cmp.Or(note, drift.Reason{Text: text})
			}
		}
	}
	return note
}

// isInOtherResources reports whether the catalog has a table as rules of ufw, or in nftables.conf.
func isInOtherResources(r Host, t Table) bool {
	isOfUFW := slices.Contains(FilterTables[:], t) && slices.ContainsFunc(r.Resources(), declaresUFW)
	return isOfUFW || declares.Writes(r.Resources(), t.String(), serviceScript)
}

// declarationOf returns the resource that declares a table, or nil.
func declarationOf(r Host, t Table) *drift.Resource {
	for _, res := range r.Resources() {
		if res.Text("family") == t.Family && res.Text("name") == t.Name {
			return res
		}
	}
	return nil
}

// overlooksIn is Overlooks for the protocol tcp or udp. Any other word stands for both.
func overlooksIn(protocol, rules, port string) bool {
	swapped := strings.NewReplacer("tcp", "udp", "udp", "tcp").Replace(rules)
	admitsTCP := protocol != "udp" && !Overlooks(rules, port)
	admitsUDP := protocol != "tcp" && !Overlooks(swapped, port)
	return !admitsTCP && !admitsUDP
}

func isNoDigit(c rune) bool { return c < '0' || c > '9' }

// acceptedPorts returns the destination ports, with their protocols, in the rules of a listing that
// accept. It skips the chains of other hooks than input.
func acceptedPorts(listing string) (ports []string) {
	isOtherHook := false
	for line := range strings.Lines(listing) {
		switch first, _, _ := strings.Cut(strings.TrimSpace(line), " "); first {
		case "chain":
			isOtherHook = false
		case "type":
			isOtherHook = !inputHook().MatchString(line)
		}
		before, rest, found := strings.Cut(line, " dport ")
		if isOtherHook || !found || !strings.Contains(rest, " accept") || onlyLoopback().MatchString(line) {
			continue
		}
		end := " "
		if strings.HasPrefix(rest, "{") {
			end = "}"
		}
		if list, _, _ := strings.Cut(rest, end); !strings.HasPrefix(list, "@") {
			protocol := before[strings.LastIndexAny(before, " \t")+1:]
			for _, port := range strings.FieldsFunc(list, isNoDigit) {
				ports = append(ports, port+"/"+protocol)
			}
		}
	}
	return ports
}

// ParseTables returns the tables in the output of nft list tables.
func ParseTables(listing string) (all []Table) {
	for line := range strings.Lines(listing) {
		if words := strings.Fields(line); len(words) == 3 {
			all = append(all, Table{Family: words[1], Name: words[2]})
		}
	}
	return slices.DeleteFunc(all, func(t Table) bool { return !t.Valid() })
}
