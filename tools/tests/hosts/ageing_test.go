package hosts

import (
	"math/rand/v2"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// ageingStep returns something that happens to a server over the years, as a recipe without a probe.
func ageingStep(name, commands string) serverRecipe {
	return serverRecipe{name: name, script: "setup() {\n" + commands + "\n}\nprobe() { :; }\n"}
}

// upgradeAll runs the scripts of an upgrade for all packages that have any, and that apt offers.
var upgradeAll = ageingStep("upgrade", `scripted=$(dpkg-query -Wf '${db:Status-Status} ${binary:Package}\n' |
	while read -r status name; do
		if [ "$status" = installed ] && [ -e "/var/lib/dpkg/info/$name.postinst" ]; then echo "$name"; fi
	done)
apt-get install -y --reinstall $(apt-cache madison $scripted | cut -d '|' -f 1 | sort -u)`)

// loseLog is what logrotate does after a year.
var loseLog = ageingStep("lose-log", "rm -f /var/log/dpkg.log* /var/log/apt/history.log*")

// removalOf installs the packages of a recipe, and removes those that were new. If the recipe makes
// one edit, that edit is among the leftovers.
func removalOf(r serverRecipe) serverRecipe {
	install := "apt-get install -y --no-install-recommends " + strings.Join(r.packages, " ")
	if r.set == oneEdit {
		install = "(" + r.script + "setup)"
	}

	const list = `dpkg-query -Wf '${db:Status-Status} ${Package}\n' | sed -n 's/^installed //p'`
	step := ageingStep("removed-"+r.name,
		list+" >/run/installed\n"+install+"\napt-get remove -y $("+list+" | grep -vxFf /run/installed)")
	step.packages = r.packages
	step.conflicting = r.conflicting
	return step
}

// ageingSteps returns all steps that can age a server.
func ageingSteps(all []serverRecipe) []serverRecipe {
	steps := []serverRecipe{cloudImage, releaseUpgrade, upgradeAll, loseLog}
	for _, r := range all {
		steps = append(steps, removalOf(r))
	}
	return steps
}

// aged puts steps between and after some recipes. The last is an upgrade or the loss of the log.
func aged(drawn, all []serverRecipe, random *rand.Rand) []serverRecipe {
	var removable []serverRecipe
	for _, r := range all {
		// Removing a mail server that has replaced another package's would remove that package too.
		isMailServer := slices.ContainsFunc(r.needs, func(need string) bool { return strings.HasPrefix(need, "mail=") })
		if len(r.packages) > 0 && !isMailServer && !slices.ContainsFunc(drawn, r.sharesSomethingWith) {
			removable = append(removable, r)
		}
	}
	removal := removalOf(removable[random.IntN(len(removable))])

	steps := slices.Clone(drawn)
	for _, step := range []serverRecipe{upgradeAll, loseLog, removal} {
		isDrawn := random.IntN(3) == 0 || step.name == removal.name && random.IntN(2) == 0
		if isDrawn {
			steps = slices.Insert(steps, 1+random.IntN(len(steps)), step)
		}
	}

	if random.IntN(3) == 0 {
		return append(steps, loseLog)
	}
	return append(steps, upgradeAll)
}

// sharesSomethingWith reports whether two recipes have a package or the key of a need in common.
func (r serverRecipe) sharesSomethingWith(other serverRecipe) bool {
	for _, need := range r.needs {
		if slices.Contains(other.needs, need) {
			return true
		}
	}
	for _, name := range r.packages {
		if slices.Contains(other.packages, name) {
			return true
		}
	}
	return r.conflictsWith(other)
}

// notingEdits returns the shell functions that find the edits of recipes.
func notingEdits(t *testing.T) string {
	t.Helper()
	script, err := os.ReadFile("testdata/edits.sh")
	if err != nil {
		t.Fatal(err)
	}
	return string(script)
}

var (
	// derivedFile matches what tools write besides an edit: the accounts, bundles, backups, and the
	// list of PostgreSQL's versions that have a cluster.
	derivedFile = regexp.MustCompile(`^/etc/(passwd|group|g?shadow|sub[ug]id)-?$|/ca-certificates\.crt$|\.dpkg-old$` +
		`|/02autoremove-postgresql$`)
	// typeOfFile has the types that declare a file's content without its path.
	typeOfFile = map[string]string{"/etc/fstab": "mount", "/etc/locale.gen": "locale"}
)

// lostEdits returns the edited files that neither the manifests declare nor the report names.
func lostEdits(edited []string, manifests, report string) (lost []string) {
	for _, file := range edited {
		declaration := "path: " + regexp.QuoteMeta(file)
		switch {
		case typeOfFile[file] != "":
			declaration += "|type: " + typeOfFile[file]
		case path.Dir(file) == "/etc/cron.d":
			declaration += `|type: cron_job,?\s+name: ` + path.Base(file)
		}

		isDeclared := regexp.MustCompile(`(` + declaration + `)[\s,}]`).MatchString(manifests)
		isNamed := regexp.MustCompile(regexp.QuoteMeta(file) + `[\s:;,]`).MatchString(report)
		if !isDeclared && !isNamed && !derivedFile.MatchString(file) {
			lost = append(lost, file)
		}
	}
	return lost
}
