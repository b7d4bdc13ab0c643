package nftables

import (
	"context"
	"slices"
	"strings"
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

// otherTableWarning names an undeclared table that drops incoming packets for a port which the listing of a table accepts, or returns "".
// A packet must pass the chains of all tables.
func otherTableWarning(ctx context.Context, r Host, own Table, live string) string {
	if len(inputPolicies(live)) == 0 {
		return ""
	}
	return OtherTableWarning(ctx, r, []Table{own}, acceptedPorts(live))
}

// OtherTableWarning is otherTableWarning for ports that some tables accept.
func OtherTableWarning(ctx context.Context, r Host, own []Table, accepted []string) string {
	if len(accepted) == 0 {
		return ""
	}
	for _, other := range r.LoadedTables(ctx) {
		overlaps := func(t Table) bool {
			return other.Family == t.Family || other.Family == "inet" || t.Family == "inet" && strings.HasPrefix(other.Family, "ip")
		}
		if slices.Contains(own, other) || !slices.ContainsFunc(own, overlaps) || isDeclared(r, other) {
			continue
		}
		rules, _, _ := r.LoadedRules(ctx, other) // only for a warning
		if !slices.Contains(inputPolicies(rules), "drop") {
			continue
		}
		for _, port := range accepted {
			if !slices.Contains(strings.FieldsFunc(rules, isNoDigit), port) {
				return "the undeclared " + other.String() + " drops incoming packets by default and does not name the port " + port +
					", so accepting it here may have no effect; open it there too, or remove that table"
			}
		}
	}
	return ""
}

func isDeclared(r Host, t Table) bool {
	for _, res := range r.Resources() {
		if res.Text("family") == t.Family && res.Text("name") == t.Name {
			return true
		}
	}
	return false
}

func isNoDigit(c rune) bool { return c < '0' || c > '9' }

// acceptedPorts returns the destination ports in the rules of a listing that accept.
func acceptedPorts(listing string) (ports []string) {
	for line := range strings.Lines(listing) {
		_, rest, found := strings.Cut(line, " dport ")
		if !found || !strings.Contains(rest, " accept") {
			continue
		}
		end := " "
		if strings.HasPrefix(rest, "{") {
			end = "}"
		}
		if list, _, _ := strings.Cut(rest, end); !strings.HasPrefix(list, "@") {
			ports = append(ports, strings.FieldsFunc(list, isNoDigit)...)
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
