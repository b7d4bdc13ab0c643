package realhost

import (
	"os/exec"
	"testing"
)

// Each script fails exactly if the shell reads the status of its negation.
func TestIgnoredNegationsAreThoseOfTheShell(t *testing.T) {
	for _, script := range []string{
		"! true",
		"true; ! true\n",
		"! true; true",
		"! true\ntrue",
		"! true &",
		"! true | true; true",
		"! true && true",
		"! true && true; true",
		"true && ! true; true",
		"false || ! true; true",
		"! true || exit 1; true",
		"{ ! true; }",
		"{ ! true; }; true",
		"(! true); true",
		"(! true; true)",
		"f() { ! true; }; f; true",
		"x=$(! true); true",
		"if ! false; then false; fi; true",
		"if true; then ! true; fi; true",
		"if false; then :; else ! true; fi",
		"while ! false; do false; done; true",
		"for c in true false; do ! $c; done",
		"case a in a) ! true; esac",
		"test ! -e /; echo '; ! true;'",
	} {
		isIgnored := exec.Command("sh", "-ec", script).Run() == nil
		found := ignoredNegation(script)
		if isIgnored != (found != "") {
			t.Errorf("%q: found %q, and the shell ignores a negation: %t", script, found, isIgnored)
		}
	}
}
