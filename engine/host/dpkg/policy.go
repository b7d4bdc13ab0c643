package dpkg

import (
	"context"
	"slices"
	"strings"

	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/pkgdb"
)

// policy is what apt-cache policy prints for one package.
type policy struct {
	candidate string
	offers    []offer
}

// offer is a version in one package list.
type offer struct {
	version, list string
	// phased is set while the distribution releases the version to only some machines, and banned if its priority is negative.
	phased, banned bool
}

func (p policy) offer(version string) (offer, bool) {
	i := slices.IndexFunc(p.offers, func(o offer) bool { return sameVersion(o.version, version) })
	if i < 0 {
		return offer{}, false
	}
	return p.offers[i], true
}

// fixes reports whether a security list has a version after from, up to and including to. A later version has the fix too.
func (p policy) fixes(from, to string, security map[string]bool) bool {
	return slices.ContainsFunc(p.offers, func(o offer) bool {
		return security[o.list] && older(from, o.version) && !older(to, o.version)
	})
}

// hiddenFix returns the newest version in a security list if it is newer than both the installed one and the candidate, or "".
func (p policy) hiddenFix(installed string, security map[string]bool) (version string) {
	for _, o := range p.offers {
		if security[o.list] && older(installed, o.version) && (p.candidate == "" || older(p.candidate, o.version)) && !older(o.version, version) {
			version = o.version
		}
	}
	return version
}

// maintains reports whether a package list has a version or a newer one.
func (p policy) maintains(version string) bool {
	return slices.ContainsFunc(p.offers, func(o offer) bool { return o.version == version || older(version, o.version) })
}

// askPolicy describes some packages, or the package lists if there are no names.
func askPolicy(ctx context.Context, names ...string) (string, error) {
	a, err := ask(ctx, slices.Concat([]string{"apt-cache"}, aptOptions(readOnly), []string{"policy", "--"}, names)...)
	if err == nil && (a.exit != 0 || strings.Contains(a.err, "Permission denied")) {
		err = fault.New(fault.Unavailable, "apt-cache policy failed: %s", errorLines(a.err))
	}
	return a.out, err
}

// parsePolicies returns the policies by apt's names, which have an architecture only if it is foreign.
func parsePolicies(out string) map[string]policy {
	all := map[string]policy{}
	var name string
	var current offer
	for line := range strings.Lines(out) {
		line = strings.Replace(line, " *** ", "     ", 1)
		f, p := strings.Fields(line), all[name]
		switch indent := len(line) - len(strings.TrimLeft(line, " ")); {
		case indent == 0 && len(f) == 1:
			name = strings.TrimSuffix(f[0], ":")
			delete(all, name)
			continue
		case len(f) < 2:
			continue
		case f[0] == "Candidate:" && f[1] != "(none)":
			p.candidate = f[1]
		case indent == 5:
			current = offer{version: f[0], phased: strings.Contains(line, "(phased "), banned: f[1][0] == '-'}
		case indent > 5 && f[1][0] != '/': // a path is dpkg's own database
			current.list = strings.Join(f[1:], " ")
			p.offers = append(p.offers, current)
		}
		all[name] = p
	}
	return all
}

// parseSecurityLists returns the package lists whose Release file has "security" as the last word of its suite, codename or label.
func parseSecurityLists(out string) map[string]bool {
	security := map[string]bool{}
	list := ""
	for line := range strings.Lines(out) {
		first, rest, _ := strings.Cut(strings.Join(strings.Fields(line), " "), " ")
		if first != "release" {
			list = rest
			continue
		}
		for field := range strings.SplitSeq(rest, ",") {
			key, value, _ := strings.Cut(field, "=")
			if (key == "a" || key == "n" || key == "l") && pkgdb.NamesSecurity(value) {
				security[list] = true
			}
		}
	}
	return security
}
