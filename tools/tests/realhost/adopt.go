package realhost

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"gyrum.ai/internal/util/tool"
)

// rebuiltByTest names the tests that apply their new catalog to a blank host themselves, and then ask its services.
// The last two leave that to TestOneApplyRebuildsADrawnServer.
var rebuiltByTest = []string{
	"TestAdoptDeclaresHoldsLingerAndCapabilities", "TestAdoptedPasswordsAreSharedSecrets",
	"TestAdoptedRolesAreRightOnTheSecondDay", "TestAnAdoptedServerIsRebuilt", "TestExampleAdopt",
	"TestAComposeProjectIsAdoptedAndDeployed", "TestAComposeProjectWithTheCurrentCompose",
	"TestRecoverAComposeProject",
	"TestRecoverAnAdoptedServer", "TestOneApplyRebuildsADrawnServer", "TestAnAdoptedMailServerIsRotatedAndRebuilt",
	"TestAdoptMissesNoEditOfADrawnServer", "TestAdoptTakesLittleFromAnUneditedOldServer",
}

// plantedWarnings has the text of the only warning that a test may get, because it has made its host deserve it.
var plantedWarnings = map[string]string{
	"TestMariaDBConfirmsUsersAndDatabases":               "which this type does not manage",
	"TestADryRunAndAdoptReadDatabasesAlike":              "line 1 decides in place of line",
	"TestSSHDUsesADeclarationOrTheHostIsNotInSync":       ", as declared",
	"TestAHostOfThePreviousReleaseAdoptsWithoutAProblem": ", as declared",
	"TestOneApplyRebuildsADrawnServer":                   "timer.d/never.conf", // from quietTimers
	"TestAdoptMissesNoEditOfADrawnServer":                "timer.d/never.conf",
}

var (
	adoptCommand = regexp.MustCompile(`\bgyrum (ssh )?adopt\b`)
	warning      = regexp.MustCompile(`(?i)\bwarn(ing|ings)?\b|\d (problem|note)|\bproblem: |gyrum: note: `)
	advisedChown = regexp.MustCompile(`(?m)\bnote: .*: (chown -h .*)$`)
)

// adopts reports whether a command may write roles from a host. A playbook is no host.
func adopts(command []string) bool {
	text := strings.Join(command, " ")
	return adoptCommand.MatchString(text) && !strings.Contains(text, "--from-ansible")
}

// adoptionLog has a line for each catalog that got its first roles: the directory of the shell and the arguments, separated by tabs.
const adoptionLog = "/dev/shm/adoptions"

// copied has the last such catalog as it was then. The script may extend it with resources that need restored data.
const copied = "/dev/shm/adopted"

const loggingGyrum = `gyrum() (
	set +ex
	catalog=. previous=
	for word; do
		test "$previous" != --catalog || catalog=$word
		case $word in --catalog=*) catalog=${word#*=}; esac
		previous=$word
	done
	has_roles() { ls "$catalog"/host-roles/*.* >/dev/null 2>&1; }
	has_roles; had_roles=$?
	command gyrum "$@"; status=$?
	if [ $had_roles != 0 ] && has_roles; then
		rm -rf ` + copied + `; cp -r "$catalog" ` + copied + `
		IFS='	'; printf '%s\t%s\n' "$PWD" "$*" >>` + adoptionLog + `
	fi
	exit $status
)
`

// adopt runs a command that adopts. Each new catalog must pass lint, have no warning in its first check, and converge on a blank host.
func (h *Host) adopt(env []string, stdin string, command []string) Result {
	h.t.Helper()
	at := slices.IndexFunc(command, adoptCommand.MatchString)
	if at < 1 {
		command, at = append([]string{"sh", "-c", `"$@"`, "sh"}, command...), 2
	}
	logging := slices.Clone(command)
	logging[at] = loggingGyrum + command[at]
	r := h.exec(context.Background(), stdin, env, logging)
	log := h.Shell("touch " + adoptionLog + "; cat " + adoptionLog + "; rm " + adoptionLog)
	if log == "" && strings.Contains(r.Stdout+r.Stderr, "created a catalog in") && strings.Contains(r.Stdout, "wrote host-roles/") {
		h.t.Errorf("call gyrum directly from the script, or its new catalog is not tested: %q", command)
	}
	for line := range strings.Lines(log) {
		words := strings.Split(strings.TrimSuffix(line, "\n"), "\t")
		if !slices.Contains(words, "adopt") {
			continue
		}
		a := adoption{host: h, shell: command[:at], env: env, dir: words[0], args: words[1:]}
		a.followAdvice(r.Stdout)
		a.expectQuiet()
		if !slices.Contains(rebuiltByTest, h.testName()) {
			a.expectConvergence()
		}
	}
	h.Shell("rm -rf " + copied)
	return r
}

func (h *Host) testName() string {
	named, isTest := h.t.(interface{ Name() string })
	if !isTest {
		return ""
	}
	name, _, _ := strings.Cut(named.Name(), "/")
	return name
}

// adoption is a call of gyrum adopt that has written a new catalog.
type adoption struct {
	host *Host
	// shell runs a script as the user who has adopted.
	shell, env []string
	dir        string
	args       []string
}

// flag returns the value of a flag of the call, or "".
func (a adoption) flag(name string) string {
	for i, word := range a.args {
		if value, isJoined := strings.CutPrefix(word, name+"="); isJoined {
			return value
		}
		if word == name {
			return a.args[i+1]
		}
	}
	return ""
}

func (a adoption) isOverSSH() bool { return a.args[0] == "ssh" }

// isOfWholeHost reports whether the call names no single resources.
func (a adoption) isOfWholeHost() bool {
	return a.flag("--package")+a.flag("--unit") == "" && !slices.ContainsFunc(a.args, func(word string) bool { return strings.Contains(word, ":") })
}

// run runs a script in the new catalog.
func (a adoption) run(script string) Result {
	enter := "set -e; cd " + tool.ShellQuote(a.dir) + "; cd " + tool.ShellQuote(cmp.Or(a.flag("--catalog"), ".")) + "; "
	return a.host.exec(context.Background(), "", a.env, append(slices.Clone(a.shell), enter+script))
}

// followAdvice runs the commands on the adopted host that adopt's output requires before a check.
func (a adoption) followAdvice(output string) {
	t := a.host.t
	t.Helper()
	for _, match := range advisedChown.FindAllStringSubmatch(output, -1) {
		command := match[1]
		if a.isOverSSH() {
			command = "ssh " + a.args[2] + " " + tool.ShellQuote(command)
		}

		r := a.run(command)
		if r.Code != 0 {
			t.Errorf("the advice of adopt fails: %s", r)
		}
	}
}

func (a adoption) expectQuiet() {
	t := a.host.t
	t.Helper()
	if r := a.run("gyrum lint --catalog ."); r.Code != 0 {
		t.Errorf("the new catalog fails lint: %s", r)
	}
	check := "gyrum check --catalog . --host " + a.hostName()
	if a.isOverSSH() {
		check = "gyrum ssh check"
	}
	if dir := a.flag("--state-dir"); dir != "" {
		check += " --state-dir " + tool.ShellQuote(dir)
	}
	const drift = 2 // the test decides whether it expects that
	r := a.run(check)
	planted := plantedWarnings[a.host.testName()]
	hasOnlyPlanted := planted != "" && strings.Contains(r.Stdout, fmt.Sprintf(" %d note", strings.Count(r.Stdout, planted)))
	if r.Code != 0 && r.Code != drift || warning.MatchString(r.Stdout+r.Stderr) && !hasOnlyPlanted {
		t.Errorf("the first check of the new catalog fails or warns: %s", r)
	}
}

// hostName returns the first host of the catalog.
func (a adoption) hostName() string {
	first, _, _ := strings.Cut(a.host.Shell("ls "+copied+"/hosts"), "\n")
	return strings.TrimSuffix(first, path.Ext(first))
}

// expectConvergence applies the catalog to a new host. For a catalog of single resources, that host has the recipe's packages already.
func (a adoption) expectConvergence() {
	h := a.host
	h.t.Helper()
	name := a.hostName()
	blank := Boot(h.t, h.optionsOfBlank(name, a.isOfWholeHost()))
	defer blank.PowerCut()

	if a.isOverSSH() { // the secrets are encrypted for the operator
		r := a.run("cd " + copied + "; test ! -d secrets/" + name + " || gyrum secret rekey --trust " + name + "=" +
			blank.Shell("gyrum secret key") + " secrets/" + name + "/*")
		if r.Code != 0 {
			h.t.Fatalf("encrypt the secrets for the blank host: %s", r)
		}
	}
	paths := copied + " $(ls -d /etc/gyrum/secrets 2>/dev/null)"
	upper := filepath.Join(h.scratch, "upper")
	published, _ := filepath.Glob(upper + repoDir + "*/*") // the packages in the test's own repositories; the pattern is valid
	for _, file := range published {
		paths += " " + strings.TrimPrefix(file, upper)
	}
	archive := h.Shell("tar -cP " + paths + " | base64")
	r := blank.RunWith(nil, archive, "sh", "-ec", "base64 -d | tar -xP --no-same-owner; mv "+copied+" /root/catalog; apt-get update -qq; "+
		"gyrum apply --catalog /root/catalog --auto-confirm --host "+name)
	if r.Code != 0 {
		h.t.Errorf("the first apply of the new catalog to a blank host does not converge: %s", r)
	}
}

// recipeOnNetwork returns the recipe of a host on this one's network, or nil.
func (h *Host) recipeOnNetwork(hostname string) *Recipe {
	if h.options.Network == nil {
		return nil
	}
	stored, _ := h.options.Network.recipes.Load(hostname)
	recipe, _ := stored.(*Recipe)
	return recipe
}

// optionsOfBlank returns the options of another host like this one, with its own copy of each writable directory.
func (h *Host) optionsOfBlank(name string, withoutPackages bool) Options {
	h.t.Helper()
	options := h.options
	options.Hostname, options.Binds = name, slices.Clone(options.Binds)
	if adopted := h.recipeOnNetwork(name); adopted != nil && options.Recipe != nil && adopted.Suite != options.Recipe.Suite {
		options.Recipe = adopted // the controller's release lacks its packages
	}
	if options.Recipe != nil && withoutPackages {
		recipe := *options.Recipe
		recipe.Installed = nil
		options.Recipe = &recipe
	}
	for i, bind := range options.Binds {
		if !bind.Writable {
			continue
		}
		options.Binds[i].Outside = filepath.Join(h.t.TempDir(), "copy")
		if err := run(context.Background(), "cp", "-al", bind.Outside, options.Binds[i].Outside); err != nil {
			h.t.Fatal(err)
		}
	}
	return options
}

// HasWarning reports whether an output of gyrum has or counts a problem or a note.
func HasWarning(output string) bool { return warning.MatchString(output) }
