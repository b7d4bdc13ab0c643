package claims

import (
	"go/ast"
	"path"
	"slices"
	"testing"
)

// gyrum ssh tests the firewall of the next boot once, for its own connection, and lets a test login decide whether sshd admits its user.
func TestTheNextBootIsTestedOnce(t *testing.T) {
	callers := map[string][]string{
		"LoadBoot":         {"app/change/loginpath/bootfirewall.go"},
		"LoginAfterReboot": {"engine/judge/sshaccess.go", "engine/host/sshaccess.go"},
	}
	sources(t, func(file string, parsed *ast.File) {
		for n := range ast.Preorder(parsed) {
			call, is := n.(*ast.SelectorExpr)
			if is && callers[call.Sel.Name] != nil && !slices.Contains(callers[call.Sel.Name], file) {
				t.Errorf("%s uses %s: use loginpath.ObserveBoot, or the test login", file, call.Sel.Name)
			}
		}
	}, productDirectories...)

	// Whoever follows a packet through a loaded rule set has to know this hook.
	literals(t, func(file, text string) {
		if text == "ingress" && path.Dir(file) != "internal/system/packetfilter" {
			t.Errorf("%s has %q: use internal/system/packetfilter", file, text)
		}
	}, productDirectories...)
}
