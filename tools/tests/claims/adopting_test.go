package claims

import (
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestTestsAdoptThroughAHelper keeps tests from writing a new catalog that nobody lints, checks and
// applies to a blank host. On booted hosts, package realhost intercepts the command. In the
// process, the helpers are in app/discover/quiet_test.go.
func TestTestsAdoptThroughAHelper(t *testing.T) {
	inProcess := regexp.MustCompile(`\bm\w*\.(Survey|Take)\(|\.Adopt\(`)
	asCommand := regexp.MustCompile(`(?m)^(exits 2 )?gyrum (ssh )?adopt\b.*|gyrum\("adopt".*|"gyrum", ("ssh", )?"adopt".*|\sgyrum (ssh )?adopt [^"\n]*`)
	writesNoRoles := regexp.MustCompile(`--(drift|machine|from-ansible|auto-confirm)\b`)
	exempt := []string{
		"app/discover/quiet_test.go", "tools/tests/claims/adopting_test.go",
		// These write no catalog.
		"app/adopt/adoption_test.go", "app/adopt/withoutbackup_test.go", "app/discover/index_test.go",
		// These add single resources to a catalog that they have written themselves.
		"tools/tests/upgrade/cases_fifth_test.go", "tools/tests/vm/kernel_test.go",
	}
	err := fs.WalkDir(os.DirFS(root), ".", func(file string, _ fs.DirEntry, err error) error {
		isTest := strings.HasSuffix(file, "_test.go") || strings.HasSuffix(file, ".txtar")
		if err != nil || !isTest || slices.Contains(exempt, file) {
			return err
		}
		text, err := fs.ReadFile(os.DirFS(root), file)
		usesAdopt := strings.HasPrefix(file, "app/discover/") || strings.Contains(string(text), `"gyrum.ai/app/discover"`) ||
			strings.HasPrefix(file, "app/adopt/")
		if call := inProcess.Find(text); call != nil && usesAdopt {
			t.Errorf("%s calls %s); use adoptAll or adoptSome", file, call)
		}
		runsCommands := strings.HasSuffix(file, ".txtar") || strings.HasPrefix(file, "tools/") && !strings.Contains(string(text), "realhost") &&
			!strings.HasPrefix(file, "tools/tests/hosts/")
		for _, command := range asCommand.FindAllString(string(text), -1) {
			isExpectedToFail := strings.HasSuffix(file, ".txtar") && strings.HasPrefix(command, " ")
			if runsCommands && !isExpectedToFail && !writesNoRoles.MatchString(command) {
				t.Errorf("%s runs %q; adopt on a host of package realhost", file, command)
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
