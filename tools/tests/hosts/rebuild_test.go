package hosts

import (
	"cmp"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"gyrum.ai/internal/util/poll"
	"gyrum.ai/internal/util/seed"
	"gyrum.ai/tools/tests/realhost"
)

// The fixed draws. They name their recipes, so that a new recipe does not change them.
const (
	usualDraw    = "edit-sshd+edit-exim+removed-edit-tftp+lose-log+phpmyadmin+edit-nsswitch+vendor-source+upgrade"
	furtherDraws = "1 2 3 4 5"
	upgradedDraw = "cloud-image+edit-sshd+msmtp-relay+opt-application+lose-log+release-upgrade"
)

// The results of a draw.
const (
	drawPassed = "passed"
	// drawUnusable means that the recipes did not make a working server, so gyrum was not tried.
	drawUnusable = "unusable"
	drawFailed   = "failed"
	// drawSilentlyWrong means that gyrum reported success, and a probe fails.
	drawSilentlyWrong = "silently wrong"
)

// TestOneApplyRebuildsADrawnServer sets up servers from recipes, adopts each, and applies its
// catalog to a blank host. The first apply must succeed, the second must change nothing, and the
// services must answer, also after a reboot.
//
// GYRUM_DRAWS replaces the fixed draws by words for parseDraw. GYRUM_DRAW_RECORDS names a directory
// for the result and the transcript of each draw. A draw that has a record there is not repeated.
func TestOneApplyRebuildsADrawnServer(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	words := usualDraw
	if seed.Full() {
		words += " " + furtherDraws + " " + upgradedDraw
	}

	runDraws(t, words, (*drawRun).rebuild)
}

// TestAdoptMissesNoEditOfADrawnServer has only the property of adoptedServer. It needs no probe and no
// second host, so it can try more draws, on both Debian releases.
func TestAdoptMissesNoEditOfADrawnServer(t *testing.T) {
	t.Parallel()
	words := "edit-auto-upgrades+edit-memcached+upgrade+lose-log"
	if seed.Full() {
		words += " 6 7 8 9 10"
	}

	runDraws(t, words, func(r *drawRun) (result, why string) {
		_, result, why = r.adoptedServer(false)
		return result, why
	})
}

// runDraws tries the draws of some words, or those of GYRUM_DRAWS.
func runDraws(t *testing.T, words string, try func(*drawRun) (result, why string)) {
	all := readRecipes(t)
	chosen := os.Getenv("GYRUM_DRAWS")
	var draws []serverDraw
	var offered []serverRecipe
	for word := range strings.FieldsSeq(cmp.Or(chosen, words)) {
		draw := parseDraw(t, all, word)
		draws = append(draws, draw)
		offered = append(offered, draw.recipes...)
	}
	if chosen != "" {
		offered = append(all, cloudImage) // so that all such runs share one root file system
	}
	system := systemOffering(offered)

	for _, draw := range draws {
		t.Run(draw.name, func(t *testing.T) {
			t.Parallel()
			record := recordedDraw(t, draw, system, try)
			if !strings.HasPrefix(record, drawPassed) {
				t.Error(record)
			}
		})
	}
}

// systemOffering returns a Debian that can install the packages of some recipes.
func systemOffering(recipes []serverRecipe) realhost.Recipe {
	packages := []string{"openssh-server", "sudo", "curl"}
	var conflicting []string
	for _, r := range recipes {
		packages = append(packages, r.packages...)
		conflicting = append(conflicting, r.conflicting...)
	}
	packages = slices.DeleteFunc(packages, func(name string) bool { return slices.Contains(conflicting, name) })
	slices.Sort(packages)
	slices.Sort(conflicting)

	system := realhost.Base()
	system.Archive = slices.Compact(packages)
	system.Conflicting = slices.Compact(conflicting)
	return system
}

// recordedDraw returns the result of a draw in one line, followed by its transcript.
func recordedDraw(t *testing.T, draw serverDraw, system realhost.Recipe, try func(*drawRun) (string, string)) string {
	dir := cmp.Or(os.Getenv("GYRUM_DRAW_RECORDS"), t.TempDir())
	file := filepath.Join(dir, strings.ReplaceAll(t.Name(), "/", "-")+"-"+system.Suite+".txt")
	known, err := os.ReadFile(file)
	if err == nil {
		return string(known)
	}

	r := &drawRun{t: t, draw: draw, system: system, network: realhost.NewNetwork(t)}
	result, why := try(r)
	record := fmt.Sprintf("%s: %s (%s)\n%s", result, why, draw, r.transcript.String())
	err = os.WriteFile(file, []byte(record), 0o644)
	if err != nil {
		t.Error(err)
	}
	return record
}

// drawRun is the way of one draw from its recipes to a second host.
type drawRun struct {
	t          *testing.T
	draw       serverDraw
	system     realhost.Recipe
	network    *realhost.Network
	controller *managed
	transcript strings.Builder
}

// adoptedServer sets up the server and adopts it. Each file in /etc that a recipe has edited, and
// that still has the edit, must be in a role or in the part of the report that is returned.
func (r *drawRun) adoptedServer(withProbes bool) (listed, result, why string) {
	r.controller = bootSSH(r.t, "t", r.system, r.network)
	r.controller.Allow(30 * time.Minute)
	var binds []realhost.Bind
	if r.draw.has(releaseUpgrade) {
		_, repository := r.system.NextRelease(r.t)
		binds = append(binds, repository)
	}

	old := r.boot("old", r.system, binds...)
	defer old.PowerCut()
	for _, recipe := range r.draw.recipes {
		setUp := r.setUp(old, recipe)
		if setUp.Code != 0 {
			r.note("setup of "+recipe.name, setUp)
			return "", drawUnusable, "the setup of " + recipe.name
		}
	}
	if withProbes {
		failing := r.probe(old, "")
		if failing != "" {
			return "", drawUnusable, failing
		}
	}

	adopted := r.operate("gyrum ssh adopt root@old")
	manifests := r.operate("tail -n +1 hosts/*.yaml host-roles/*.yaml")
	if adopted.Code != 0 && adopted.Code != 2 {
		return "", drawFailed, "adopt"
	}
	listed, _, _ = strings.Cut(adopted.Stdout, "kept as secrets, because")

	edited := old.Run("sh", "-ec", notingEdits(r.t)+"lasting_edits")
	r.note("edited files", edited)
	if edited.Code != 0 || edited.Stdout == "" {
		return "", drawUnusable, "the list of edits"
	}
	lost := lostEdits(strings.Fields(edited.Stdout), manifests.Stdout, listed)
	if len(lost) > 0 {
		return "", drawSilentlyWrong, "adopt has lost " + strings.Join(lost, ", ")
	}
	return listed, drawPassed, "no edit is lost"
}

// setUp runs one step of the draw, and notes its edits.
func (r *drawRun) setUp(h *realhost.Host, step serverRecipe) realhost.Result {
	result := runRecipe(h, step, notingEdits(r.t)+"note_edits; setup; note_edits")
	for _, recipe := range r.draw.recipes {
		isDue := step.name == releaseUpgrade.name && recipe.hasAfterUpgrade
		if isDue && result.Code == 0 {
			result = runRecipe(h, recipe, notingEdits(r.t)+"after_upgrade; note_edits")
		}
	}

	if step.reboots && result.Code == 0 {
		rebootServer(h)
	}
	return result
}

func rebootServer(h *realhost.Host) {
	h.Try("systemctl reboot")
	h.AwaitReboot()
	h.PowerOn()
}

// rebuild applies the catalog of adoptedServer to a blank host. GYRUM_REBUILD_ON selects another
// Debian release for that host.
func (r *drawRun) rebuild() (result, why string) {
	listed, result, why := r.adoptedServer(true)
	if result != drawPassed {
		return result, why
	}

	system := r.system
	system.Suite = cmp.Or(os.Getenv("GYRUM_REBUILD_ON"), system.Suite)
	if r.draw.has(releaseUpgrade) {
		system, _ = r.system.NextRelease(r.t)
	}

	blank := r.boot("blank", system)
	const apply = "gyrum ssh apply blank --auto-confirm"
	first := r.operate("sed -E '/^(name|ssh):/s/old/blank/' hosts/old.yaml >hosts/blank.yaml; " + apply)
	if first.Code != 0 {
		r.note("journal", blank.Try("journalctl -o cat -n 60 -p warning; systemctl --failed"))
		return drawFailed, "the first apply"
	}
	if strings.Contains(listed, " bind9-host,") { // on a cloud server, adopt only lists this client of the probes
		blank.Shell("apt-get install -y --no-install-recommends bind9-host")
	}
	failing := r.probe(blank, listed)
	if failing != "" {
		return drawSilentlyWrong, failing
	}

	second := r.operate(apply)
	if second.Code != 0 || !strings.Contains(second.Stdout, "1 in sync") {
		return drawFailed, "the second apply"
	}

	rebootServer(blank)
	failing = r.probe(blank, listed)
	if failing != "" {
		return drawSilentlyWrong, failing + " after a reboot"
	}
	r.operate("gyrum ssh check blank") // for the transcript
	return drawPassed, "one apply"
}

// vendorAddress is where a host reaches the apt source with vendorPackages.
const vendorAddress = "127.0.0.1:8999"

func vendorPackages() []realhost.Deb {
	var all []realhost.Deb
	for _, version := range []string{"1.0", "2.0"} {
		start := "echo " + version + " $(cat /etc/vendor-agent/agent.conf) >/run/vendor-agent; exec sleep infinity"
		all = append(all, realhost.Deb{
			Name:    "vendor-agent",
			Version: version,
			Files: map[string]string{
				"/etc/vendor-agent/agent.conf": "site=none\n",
				"/usr/bin/vendor-agent":        "#!/bin/sh\n" + start + "\n",
				"/lib/systemd/system/vendor-agent.service": "[Service]\nExecStart=/usr/bin/vendor-agent\n" +
					"[Install]\nWantedBy=multi-user.target\n",
			},
			Conffiles: []string{"/etc/vendor-agent/agent.conf"},
			Scripts:   map[string]string{"postinst": "systemctl daemon-reload; systemctl enable --now vendor-agent"},
		})
	}
	return all
}

// boot starts a blank server that the controller can log in to.
func (r *drawRun) boot(name string, system realhost.Recipe, binds ...realhost.Bind) *realhost.Host {
	system.Installed = []string{"openssh-server", "curl"}
	binds = append(binds, ownCache(r.t))
	h := realhost.Boot(r.t, realhost.Options{Recipe: &system, Hostname: name, Network: r.network, Binds: binds})
	h.Allow(30 * time.Minute)
	if r.draw.has(cloudImage) {
		h.Shell(localCloudInit)
	}

	key := r.controller.Shell("cat /etc/ssh/keys")
	h.Shell("mkdir -p -m 700 /root/.ssh; echo '" + key + "' >/root/.ssh/authorized_keys")
	h.Write("/etc/hosts", "127.0.0.1 localhost\n127.0.1.1 "+name+".example "+name+"\n")
	r.controller.Shell("echo " + h.Address() + " " + name + " >>/etc/hosts")

	vendor := r.t.TempDir()
	err := realhost.WriteRepository(r.t.Context(), vendor, vendorPackages()...)
	if err != nil {
		r.t.Fatal(err)
	}
	go http.Serve(h.Listen(vendorAddress), http.FileServer(http.Dir(vendor)))
	return h
}

// runRecipe runs commands that call the functions of a recipe, until the first one fails.
func runRecipe(h *realhost.Host, recipe serverRecipe, commands string) realhost.Result {
	env := []string{"DEBIAN_FRONTEND=noninteractive", "VENDOR=http://" + vendorAddress + "/"}
	return h.RunWith(env, "", "sh", "-exc", "cd /; alias apt-get=watched_apt_get\n"+recipe.script+commands)
}

// probe waits for all probes, and returns the first that never passes, or "". listed is the report
// of adopt, which excuses the data that it names.
func (r *drawRun) probe(h *realhost.Host, listed string) string {
	for _, recipe := range r.draw.recipes {
		functions := []string{"probe"}
		if !strings.Contains(listed, recipe.data) {
			functions = append(functions, "probe_data")
		}

		for _, function := range functions {
			var last realhost.Result
			start := time.Now()
			passes := func() bool {
				time.Sleep(time.Since(start) / 4) // some probes need much CPU time
				last = runRecipe(h, recipe, function)
				return last.Code == 0
			}
			if !poll.Until(passes) {
				what := fmt.Sprintf("%s of %s on %s", function, recipe.name, h.Name())
				r.note(what, last)
				r.note("journal", h.Try("journalctl -o cat -n 60 -p warning; systemctl --failed"))
				return what
			}
		}
	}
	return ""
}

// operate runs a command of the administrator in the new catalog.
func (r *drawRun) operate(script string) realhost.Result {
	result := r.controller.Run(asOperator("mkdir -p ~/new; cd ~/new; " + script)...)
	r.note(script, result)
	return result
}

func (r *drawRun) note(what string, result realhost.Result) {
	fmt.Fprintf(&r.transcript, "\n==== %s: exit code %d\n%s%s", what, result.Code, result.Stdout, result.Stderr)
}
