package host

import (
	"context"
	"encoding/json"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
)

// packageChoice decides which of several packages that serve the same purpose a host gets.
type packageChoice struct{ r *Reader }

// isSatisfied reports whether the host will have one of the packages in a declared package's fields satisfied_by and fallback.
func (c packageChoice) isSatisfied(ctx context.Context, name string) (bool, error) {
	res := c.r.resources[typePackage+":"+name]
	for _, other := range satisfiedBy(res) {
		declared := c.r.resources[typePackage+":"+other]
		if declared != nil && declared.Text("state") == absent {
			continue
		}
		// Two packages that name each other must not both stay away.
		if declared != nil && !hasAlternatives(declared) {
			return true, nil
		}
		isThere, err := c.hasPackage(ctx, other)
		if err != nil || isThere {
			return isThere, err
		}
		if fallbackOf(declared) == name && c.canInstall(ctx, declared) {
			return true, nil
		}
	}
	return c.fallsBack(ctx, res)
}

// fallsBack reports whether the fallback of a package takes its place. While apt can install neither, as before it has fetched its lists,
// both stay in the plan.
func (c packageChoice) fallsBack(ctx context.Context, res *drift.Resource) (bool, error) {
	fallback := c.r.resources[typePackage+":"+fallbackOf(res)]
	if fallback == nil || fallback.Text("state") == absent || c.canInstall(ctx, res) {
		return false, nil
	}
	isThere, err := c.hasPackage(ctx, fallbackOf(res))
	return err == nil && (isThere || c.canInstall(ctx, fallback)), err
}

func (c packageChoice) hasPackage(ctx context.Context, name string) (bool, error) {
	state, err := c.r.cfg.Packages.Package(ctx, name)
	return err == nil && (state.Installed || state.Half), err
}

// canInstall reports whether apt's simulation shows that a declared package can be installed.
func (c packageChoice) canInstall(ctx context.Context, res *drift.Resource) bool {
	change := PackageChange{Name: res.Text("name"), Version: strings.TrimPrefix(res.Text("version"), "present"), Recommends: c.r.recommends(res.Text("name"))}
	s, err := c.r.cfg.Packages.Simulate(ctx, change)
	return err == nil && s.OK
}

// hasAlternatives reports whether a declared package may never be installed.
func hasAlternatives(res *drift.Resource) bool {
	return satisfiedBy(res) != nil || fallbackOf(res) != ""
}

func fallbackOf(res *drift.Resource) string {
	if res == nil {
		return ""
	}
	return res.Text("fallback")
}

func satisfiedBy(res *drift.Resource) (names []string) {
	if res != nil {
		_ = json.Unmarshal(canonical.Members(res.Declared).Get("satisfied_by"), &names) // a missing field lists nothing
	}
	return names
}
