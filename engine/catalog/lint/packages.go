package lint

import (
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
)

// ruleUnconfigured is advice: its findings change no exit code.
const ruleUnconfigured = "unconfigured-package"

// repeatsPackages reports whether a role has a name that adopt gives to the one that installs the
// packages of all others.
func repeatsPackages(role string) bool {
	return role == "packages" || strings.HasPrefix(role, "packages-")
}

// unconfigured reports the packages that a host gets without the role that configures them. Each
// declaration gets one warning, for the first such host.
func (l *linter) unconfigured() {
	if !slices.ContainsFunc(l.catalog.RoleNames(), repeatsPackages) {
		return // planning the hosts is slow
	}

	isOrdinary := func(role string) bool { return !repeatsPackages(role) }
	warned := map[string]bool{}
	for _, host := range l.catalog.HostNames() {
		plan, _ := l.catalog.Host(host)
		if plan == nil {
			continue // validation reports why
		}
		for _, res := range plan.Resources {
			kind, name := res.Owned()
			isInstalled := kind == drift.Package && res.Text("state") != "absent"
			key := res.Role + " " + name
			if !isInstalled || warned[key] || slices.ContainsFunc(res.Roles(), isOrdinary) {
				continue
			}

			roles := strings.Join(l.configuring(name), " or ")
			if roles != "" {
				warned[key] = true
				l.warn(res.Pos, ruleUnconfigured,
					fmt.Sprintf("the host %s gets %s from this role, but lacks the role %s", host, res.ID, roles),
					"add that role to the host, or delete the package here; the hosts with that role keep it")
			}
		}
	}
}

// configuring returns the roles that declare a package, and also something other than packages.
func (l *linter) configuring(name string) (roles []string) {
	isOther := func(res drift.Resource) bool { return !res.Traits().OwnsA(drift.Package) }
	for _, d := range l.declaring["package "+name] {
		if !repeatsPackages(d.role) && slices.ContainsFunc(l.catalog.Role(d.role).Resources, isOther) {
			roles = append(roles, d.role)
		}
	}
	return roles
}
