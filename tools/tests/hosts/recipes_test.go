package hosts

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// serverRecipe sets up one part of a server as an administrator would. It is a shell script in
// testdata/recipes, which defines these functions:
//
//   - setup installs packages and configures them. $VENDOR is the URL of a second apt source.
//   - probe asks the services, and fails unless they work.
//   - probe_data is an optional probe that needs data.
//   - after_upgrade is optional, and does what the upgrade to Debian 13 leaves to the administrator.
//
// Comments of the form "# NAME: VALUE" declare the fields.
type serverRecipe struct {
	name, script string
	// packages are those of Debian that setup installs.
	packages []string
	// conflicting are those of them that apt cannot install together with those of another recipe.
	conflicting []string
	// needs has words such as web=nginx. Recipes that give one key different values do not fit on
	// one server.
	needs []string
	// data is text. If adopt's report has it, a second host need not pass probe_data.
	data string
	// release is set if the recipe works on only one Debian release.
	release string
	// set is empty, keptBack or oneEdit.
	set string
	// hasAfterUpgrade is set if the script defines that function.
	hasAfterUpgrade bool
	// reboots is set if the server is rebooted after setup.
	reboots bool
}

// The sets of recipes.
const (
	// keptBack recipes are only in every third draw, so that the product can be repaired with the
	// other draws and scored with recipes that it has not met.
	keptBack = "kept back"
	// oneEdit recipes make a single edit to a file that a package's script has created.
	oneEdit = "one edit"
)

// readRecipes returns the recipes for the Debian release of this run.
func readRecipes(t *testing.T) []serverRecipe {
	t.Helper()
	files, err := filepath.Glob("testdata/recipes/*.sh")
	if err != nil {
		t.Fatal(err)
	}

	var all []serverRecipe
	for _, file := range files {
		raw, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		field := func(name string) string {
			_, rest, _ := strings.Cut(string(raw), "\n# "+name+": ")
			value, _, _ := strings.Cut(rest, "\n")
			return value
		}
		all = append(all, serverRecipe{
			name:        strings.TrimSuffix(filepath.Base(file), ".sh"),
			script:      string(raw),
			packages:    strings.Fields(field("packages")),
			conflicting: strings.Fields(field("conflicting")),
			needs:       strings.Fields(field("needs")),
			data:        field("data"),
			release:     field("release"),
			set:         field("set"),

			hasAfterUpgrade: strings.Contains(string(raw), "\nafter_upgrade()"),
		})
	}

	isForOtherRelease := func(r serverRecipe) bool { return r.release != "" && r.release != realhost.Base().Suite }
	return slices.DeleteFunc(all, isForOtherRelease)
}

// conflictsWith reports whether two recipes cannot be on one server.
func (r serverRecipe) conflictsWith(other serverRecipe) bool {
	for _, own := range r.needs {
		key, _, _ := strings.Cut(own, "=")
		for _, theirs := range other.needs {
			if strings.HasPrefix(theirs, key+"=") && theirs != own {
				return true
			}
		}
	}
	return r.name == other.name
}

// serverDraw is the recipes of one server, in the order in which they run.
type serverDraw struct {
	name    string
	recipes []serverRecipe
}

// drawServer returns five to seven compatible recipes, with steps that age the server. Three recipes
// make one edit each. If the number is a multiple of three, two others are kept-back ones. If it is
// even, the server begins as a cloud image.
func drawServer(all []serverRecipe, number uint64) serverDraw {
	random := rand.New(rand.NewPCG(number, 0))
	size := 5 + random.IntN(3)

	var drawn []serverRecipe
	fill := func(upTo int, set string) {
		isOfOtherSet := func(r serverRecipe) bool { return r.set != set }
		candidates := slices.DeleteFunc(slices.Clone(all), isOfOtherSet)
		for _, i := range random.Perm(len(candidates)) {
			if len(drawn) < upTo && !slices.ContainsFunc(drawn, candidates[i].conflictsWith) {
				drawn = append(drawn, candidates[i])
			}
		}
	}
	fill(3, oneEdit)
	if number%3 == 0 {
		fill(5, keptBack)
	}
	fill(size, "")

	random.Shuffle(len(drawn), func(i, j int) { drawn[i], drawn[j] = drawn[j], drawn[i] })
	drawn = aged(drawn, all, random)
	if number%2 == 0 {
		drawn = slices.Insert(drawn, 0, cloudImage)
	}
	return serverDraw{name: fmt.Sprint(number), recipes: drawn}
}

// drawUpgradedServer is drawServer with recipes for both Debian releases. The release upgrade
// replaces a last upgradeAll, and precedes a last loseLog.
func drawUpgradedServer(all []serverRecipe, number uint64) serverDraw {
	needsOneRelease := func(r serverRecipe) bool { return r.release != "" }
	draw := drawServer(slices.DeleteFunc(slices.Clone(all), needsOneRelease), number)
	draw.name += "+" + releaseUpgrade.name

	last := len(draw.recipes) - 1
	if draw.recipes[last].name == loseLog.name {
		draw.recipes = append(draw.recipes, loseLog)
	}
	draw.recipes[last] = releaseUpgrade
	return draw
}

// has reports whether a recipe or a step is part of the draw.
func (d serverDraw) has(step serverRecipe) bool {
	return slices.ContainsFunc(d.recipes, func(r serverRecipe) bool { return r.name == step.name })
}

// parseDraw returns the draw for a number, for NUMBER+release-upgrade, or for names of recipes and
// of ageingSteps that are joined by "+".
func parseDraw(t *testing.T, all []serverRecipe, word string) serverDraw {
	t.Helper()
	digits, isUpgraded := strings.CutSuffix(word, "+"+releaseUpgrade.name)
	number, err := strconv.ParseUint(digits, 10, 64)
	if err == nil && isUpgraded {
		return drawUpgradedServer(all, number)
	}
	if err == nil {
		return drawServer(all, number)
	}

	all = slices.Concat(all, ageingSteps(all))
	draw := serverDraw{name: word}
	for name := range strings.SplitSeq(word, "+") {
		i := slices.IndexFunc(all, func(r serverRecipe) bool { return r.name == name })
		if i < 0 {
			t.Fatalf("testdata/recipes has no %s.sh", name)
		}
		draw.recipes = append(draw.recipes, all[i])
	}
	return draw
}

func (d serverDraw) String() string {
	var names []string
	for _, r := range d.recipes {
		names = append(names, r.name)
	}
	return strings.Join(names, "+")
}
