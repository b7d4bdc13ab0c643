package claims

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"
)

// unseeded matches a use of math/rand's global generator, and a generator that the clock seeds.
var unseeded = regexp.MustCompile(`\brand\.(N|Int\d*N?|Uint\d*N?|Float\d+|Perm|Shuffle)\(|(?i:seed|NewPCG)\b.*time\.Now\(\)`)

func TestTestsUseTheSeedOfTheRun(t *testing.T) {
	usesRapid := map[string]bool{}
	seedsRapid := map[string]bool{}
	check := func(file string, _ fs.DirEntry, err error) error {
		isTest := strings.HasSuffix(file, "_test.go") && !strings.Contains(file, "/testdata/")
		if err != nil || !isTest || path.Dir(file) == "tools/tests/claims" {
			return err
		}
		raw, err := os.ReadFile(path.Join(root, file))
		if err != nil {
			return err
		}
		text := string(raw)
		if strings.Contains(text, `"pgregory.net/rapid"`) {
			usesRapid[path.Dir(file)] = true
		}
		if strings.Contains(text, "func init() { seed.Rapid() }") {
			seedsRapid[path.Dir(file)] = true
		}
		found := unseeded.FindString(text)
		if found != "" && strings.Contains(text, `"math/rand`) {
			t.Errorf("%s: %s cannot be repeated: use seed.Rand from gyrum.ai/internal/util/seed", file, found)
		}
		return nil
	}
	for _, dir := range []string{"app", "cmd", "engine", "internal", "plugins", "tools"} {
		if err := fs.WalkDir(os.DirFS(root), dir, check); err != nil {
			t.Fatal(err)
		}
	}
	if len(usesRapid) == 0 {
		t.Error("no test that uses rapid was found")
	}
	for dir := range usesRapid {
		if !seedsRapid[dir] {
			t.Errorf("%s uses rapid without a seed: add func init() { seed.Rapid() }", dir)
		}
	}
}
