package dpkg

import (
	"gyrum.ai/internal/util/lazy"
	"strings"

	"gyrum.ai/internal/record/fault"
)

// nameGrammar allows what deb-control(5) allows, with or without an architecture after a colon. This excludes
// everything that dpkg and apt would take for a pattern, an option or a modifier. One exception is left: if there is
// no package with a final + or - in its name, apt reads the sign as "install" or "remove". Callers check that the
// transaction contains the package itself.
var nameGrammar = lazy.Regexp(`^[a-z0-9][a-z0-9+.-]*(:[a-z0-9][a-z0-9-]*)?$`)

// splitName checks a name and splits it into package and architecture. The architecture is empty if the name has
// none.
func splitName(name string) (base, arch string, err error) {
	if !nameGrammar().MatchString(name) {
		return "", "", fault.New(fault.Invalid,
			"%q is not a package name: write one exact name in lower case, such as curl or libc6:amd64; patterns are not supported", name)
	}
	base, arch, _ = strings.Cut(name, ":")
	return base, arch, nil
}
