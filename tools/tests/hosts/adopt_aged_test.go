package hosts

import (
	"regexp"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// A generated file in a role would be a false alarm after the next upgrade.
func TestAdoptTakesLittleFromAnUneditedOldServer(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	const packages = "nginx postgresql exim4-daemon-light memcached"
	install := ageingStep("five services", "apt-get install -y --no-install-recommends "+packages) // and sshd
	install.packages = strings.Fields(packages)

	r := &drawRun{t: t, system: systemOffering([]serverRecipe{install}), network: realhost.NewNetwork(t)}
	r.controller = bootSSH(t, "t", r.system, r.network)
	old := r.boot("old", r.system)
	age := func(step serverRecipe) {
		result := runRecipe(old, step, notingEdits(t)+"setup")
		if result.Code != 0 {
			t.Fatalf("%s: %s", step.name, result)
		}
	}
	age(install)
	age(loseLog)
	age(upgradeAll)

	adopted := r.operate("gyrum ssh adopt root@old")
	const files = `cat host-roles/*.yaml | grep -A1 -E 'type: (file|symlink)' | grep -o 'path: /etc/.*'`
	taken := r.operate(files + " | grep -v timeouts.conf").Stdout // the harness has added that one
	listed := regexp.MustCompile(`file:/etc/\S+`).FindAllString(adopted.Stdout, -1)
	if adopted.Code != 0 || strings.Count(taken, "\n") > 5 || len(listed) > 20 {
		t.Errorf("adopt should take at most five files and list at most twenty:%s", &r.transcript)
	}

	age(upgradeAll)
	checked := r.operate("gyrum ssh check")
	if checked.Code != 0 {
		t.Errorf("after another upgrade: %s", checked)
	}
}
