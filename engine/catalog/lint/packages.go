package lint

import (
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/drift"
)

// ruleUnconfigured is advice: its findings change no exit code.
const ruleUnconfigured = "unconfigured-package"

// repeatsPackages reports whether a role has a name that adopt gives to the one that installs the
// packages of all others.
func repeatsPackages(role string) bool {
	return role == "packages" || strings.HasPrefix(role, "packages-")
}

// notePackages reports the packages that a host gets without the role that configures them. Each
// declaration gets one warning, for the first such host.
func (h *hosts) notePackages(plan *catalog.HostPlan) {
	isOrdinary := func(role string) bool { return !repeatsPackages(role) }
	for i := range plan.Resources {
		res := &plan.Resources[i]
		if isOrdinary(res.Role) || slices.ContainsFunc(res.SharedWith, isOrdinary) {
			continue
		}

		kind, name := res.Owned()
		isInstalled := kind == drift.Package && res.Text("state") != "absent"
		key := res.Role + " " + name
		first, isWarned := h.firstHost[key]
		hasEarlierWarning := isWarned && first <= plan.Host
		if !isInstalled || hasEarlierWarning {
			continue
		}

		roles := strings.Join(h.linter.configuring(name), " or ")
		if roles != "" {
			h.firstHost[key] = plan.Host
			h.unconfigured[key] = warning(res.Pos, ruleUnconfigured,
				fmt.Sprintf("the host %s gets %s from this role, but lacks the role %s", plan.Host, res.ID, roles),
				"add that role to the host, or delete the package here; the hosts with that role keep it")
		}
	}
}

// configuring returns the roles that declare a package, and also something other than packages.
func (l *linter) configuring(name string) (roles []string) {
	isOther := func(res drift.Resource) bool { return !res.Traits().OwnsA(drift.Package) }
	for _, d := range l.declaring["package "+name] {
		if !repeatsPackages(d.role) && slices.ContainsFunc(l.roles[d.role].Resources, isOther) {
			roles = append(roles, d.role)
		}
	}
	return roles
}
