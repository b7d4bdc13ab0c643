package main

import (
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"gyrum.ai/internal/util/seed"
)

func namesOf(jobs []*job) string {
	var names []string
	for _, j := range jobs {
		names = append(names, j.name)
	}
	return strings.Join(names, " ")
}

func TestWhatALandingRuns(t *testing.T) {
	for _, c := range []struct {
		shares        []part
		changed       map[string][]string
		unmeasured    string
		runs, leftOut string
	}{
		{runs: "unit", leftOut: "share 1: 1 jobs, which are listed above (GYRUM_SHARE=1 .ci/run)"},
		{shares: []part{1}, runs: "fixtures unit first", leftOut: "Left out of share 2:\n    second\n"},
		{shares: []part{1, 2}, runs: "fixtures unit first second"},
		{shares: []part{2}, changed: map[string][]string{hosts: {"TestFirst"}}, runs: "fixtures unit first second"},
		{changed: map[string][]string{hosts: {"TestRare"}, packaging: {"TestSecond"}}, runs: "unit rare"},
		{changed: map[string][]string{vm: {"TestSlow"}}, runs: "unit", leftOut: "slow, although its tests have changed (make test SUITE=slow)"},
		{unmeasured: "second", runs: "unit second"},
	} {
		b := smallBudget()
		delete(b.costs, c.unmeasured)
		l := landing{costs: b.costs, shares: c.shares, changed: c.changed}
		var printed strings.Builder
		l.describe(&printed, b.jobs)
		printed.WriteString(strings.Join(l.leftOut(b.jobs), "\n"))
		got := namesOf(withPreparations(b.jobs, l.runs))
		if got != c.runs || !strings.Contains(printed.String(), c.leftOut) {
			t.Errorf("%+v runs %q and prints:\n%s", c, got, &printed)
		}
	}
}

func TestTheSharesTogetherRunEveryJobOnce(t *testing.T) {
	b := repositoryBudget(t)
	for _, j := range filter(b.jobs, (*job).isForLandings) {
		count := part(0)
		for share := part(1); share <= b.costs.shares(); share++ {
			if (landing{costs: b.costs, shares: []part{share}}).runs(j) {
				count++
			}
		}
		want := part(1)
		if j.isCore() {
			want = b.costs.shares()
		}
		if count != want {
			t.Errorf("%d of %d landings run %s, want %d", count, b.costs.shares(), j.name, want)
		}
	}
}

func mustGit(t *testing.T, args ...string) string {
	t.Helper()
	out, err := git(t.Context(), append([]string{"-c", "user.name=Test", "-c", "user.email=test@example.org", "-c", "commit.gpgsign=false"}, args...)...)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// commitAt commits the work tree, some hours after a fixed date, and returns the commit.
func commitAt(t *testing.T, hours int) string {
	t.Helper()
	date := time.Date(2026, 1, 1, hours, 0, 0, 0, time.UTC).Format(time.RFC3339)
	t.Setenv("GIT_COMMITTER_DATE", date)
	t.Setenv("GIT_AUTHOR_DATE", date)
	mustGit(t, "add", "-A")
	mustGit(t, "commit", "--allow-empty", "-m", "Change")
	return mustGit(t, "rev-parse", "HEAD")
}

// enterNewRepository makes an empty repository the working directory, and removes the settings of the landing that runs this test.
func enterNewRepository(t *testing.T) {
	t.Setenv(shareEnv, "")
	t.Setenv(sinceEnv, "")
	t.Chdir(t.TempDir())
	mustGit(t, "init", "--initial-branch=main")
}

func TestTheHistoryShowsWhichTestsHaveChanged(t *testing.T) {
	enterNewRepository(t)
	addTest := func(name string) { write(t, "p/"+name+"_test.go", "package p\nfunc Test"+name+"() {}\n") }
	wantChanged := func(situation, want string) {
		t.Helper()
		entries, err := os.ReadDir("p")
		if err != nil {
			t.Fatal(err)
		}
		pkg := testPackage{dir: "p"}
		for _, entry := range entries {
			pkg.files = append(pkg.files, entry.Name())
		}
		l, err := newLanding(t.Context(), costs{}, []testPackage{pkg})
		got := strings.Join(l.changed["p"], " ")
		if err != nil || got != want {
			t.Errorf("%s: %q have changed, want %q: %v", situation, got, want, err)
		}
	}
	addTest("A")
	addTest("Deleted")
	first := commitAt(t, 0)
	wantChanged("a single commit", "")
	addTest("B")
	commitAt(t, 1)
	wantChanged("a history shorter than a landing", "TestB")
	addTest("C")
	mustGit(t, "rm", "p/Deleted_test.go")
	commitAt(t, 10)
	addTest("D")
	commitAt(t, 12)
	wantChanged("no remote", "TestC TestD")

	origin := mustGit(t, "rev-parse", "--show-toplevel")
	t.Chdir(t.TempDir())
	mustGit(t, "clone", origin, ".")
	wantChanged("a fresh clone", "TestC TestD")
	addTest("E")
	commitAt(t, 13)
	commitAt(t, 20)
	addTest("F")
	write(t, "p/A_test.go", "package p\nfunc TestEdited() {}\n")
	wantChanged("a clone with commits and edits of its own", "TestEdited TestE TestF")
	t.Setenv(sinceEnv, first)
	wantChanged("a named commit", "TestEdited TestB TestC TestD TestE TestF")

	t.Setenv(sinceEnv, "no-such-commit")
	_, err := newLanding(t.Context(), costs{}, nil)
	if err == nil || !strings.Contains(err.Error(), "GYRUM_SINCE=no-such-commit must name a commit") {
		t.Errorf("an unknown commit: %v", err)
	}
}

func TestAFileThatHasOnlyMovedHasNotChanged(t *testing.T) {
	enterNewRepository(t)
	source := func(pkg, name string) string {
		return "package " + pkg + "\n\n" + strings.Repeat("// A line of "+name+".\n", 20)
	}
	write(t, "old/moved_test.go", source("old", "moved"))
	write(t, "old/edited_test.go", source("old", "edited"))
	write(t, "old/testdata/script", "true\n")
	write(t, "other/stays_test.go", source("other", "stays"))
	before := commitAt(t, 0)

	mustGit(t, "mv", "old", "new")
	write(t, "new/moved_test.go", source("new", "moved"))
	write(t, "new/edited_test.go", source("new", "edited")+"func TestMore() {}\n")
	write(t, "new/testdata/binary file", "\x00")
	write(t, "other/stays_test.go", source("other", "stays")+"func TestMore() {}\n")
	commitAt(t, 1)

	got, err := changedFiles(t.Context(), before)
	want := []string{"new/edited_test.go", "new/testdata/binary file", "other/stays_test.go"}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("%q have changed, want %q: %v", got, want, err)
	}
}

func TestTheCommitOrAVariableChoosesTheShare(t *testing.T) {
	enterNewRepository(t)
	chosen := map[part]bool{}
	for hour := range 20 {
		commitAt(t, hour)
		shares, err := chooseShares(t.Context(), "", 3)
		again, _ := chooseShares(t.Context(), "", 3)
		isOneShare := err == nil && len(shares) == 1
		if !isOneShare || !slices.Equal(shares, again) {
			t.Fatalf("one commit chose %v and then %v: %v", shares, again, err)
		}
		chosen[shares[0]] = true
	}
	if !slices.Equal(slices.Sorted(maps.Keys(chosen)), []part{1, 2, 3}) {
		t.Errorf("20 commits chose %v", chosen)
	}
	for choice, want := range map[string][]part{"2": {2}, "all": {1, 2, 3}, "none": nil} {
		got, err := chooseShares(t.Context(), choice, 3)
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("%s chose %v: %v", choice, got, err)
		}
	}
	for _, choice := range []string{"0", "4", "core", "-", "two"} {
		_, err := chooseShares(t.Context(), choice, 3)
		if err == nil || !strings.Contains(err.Error(), "use a number from 1 to 3, all or none") {
			t.Errorf("%s: %v", choice, err)
		}
	}
}

func TestAFileOfCasesStandsForTheTestsThatUseIt(t *testing.T) {
	t.Chdir(t.TempDir())
	files := map[string]string{
		"cases_test.go":   `func (h host) oneCase() {}`,
		"table_test.go":   `var table = []func(host){host.oneCase}`,
		"helpers_test.go": `import "example.invalid/unknown"; type host struct{ *unknown.Host }; func boot() host { return host{} }`,
		"users_test.go":   `func TestDirect() { boot().oneCase() }; func TestTable() { _ = table }`,
		"others_test.go":  `func TestA() { oneCase := boot(); _ = oneCase }; func TestB() { boot() }; func TestC() { boot() }; func TestD() { boot() }`,
	}
	pkg := testPackage{dir: ".", files: slices.Sorted(maps.Keys(files))}
	for name, text := range files {
		write(t, name, "package p\n"+text)
	}
	for file, want := range map[string]string{
		"cases_test.go":   "TestDirect TestTable",
		"table_test.go":   "TestTable",
		"users_test.go":   "TestDirect TestTable",
		"helpers_test.go": "",
	} {
		got, err := pkg.testsOfFiles([]string{file})
		if err != nil || strings.Join(got, " ") != want {
			t.Errorf("%s stands for %q, want %q: %v", file, got, want, err)
		}
	}
}

func TestChangedDataStandsForTheTestsThatNameIt(t *testing.T) {
	t.Chdir(t.TempDir())
	write(t, "p/a_test.go", `package p; func TestScript() { read("testdata/server.sh") }`)
	write(t, "p/b_test.go", `package p; func TestTree() { read("testdata/catalog") }`)
	pkg := testPackage{dir: "p", files: []string{"a_test.go", "b_test.go"}}
	for changed, want := range map[string]string{
		"p/testdata/server.sh":            "TestScript",
		"p/testdata/catalog/hosts/t.yaml": "TestTree",
		"other/testdata/server.sh":        "",
		"p/p.go":                          "",
	} {
		got, err := pkg.changedTests([]string{changed})
		if err != nil || strings.Join(got, " ") != want {
			t.Errorf("%s stands for %q, want %q: %v", changed, got, want, err)
		}
	}
}

func TestOnlyPackagesThatStartNoProgramUseTheTestCache(t *testing.T) {
	jobs := jobsOfTier(t, repositoryPackages(t), "ci", seed.Default)
	for name, want := range map[string]bool{"internal/format/mounttab": false, "internal/backend/checkout": true, "cmd/gyrum": true} {
		i := slices.IndexFunc(jobs, func(j *job) bool { return j.name == name })
		if i < 0 || slices.Contains(jobs[i].command.args, "-count=1") != want {
			t.Errorf("%s must bypass the cache: %t", name, want)
		}
	}
}

func TestACaseOfTheCoreThatDoesNotRunFails(t *testing.T) {
	const events = `{"Action":"pass","Test":"TestA/present"}` + "\n" + `{"Action":"pass","Test":"TestA"}`
	for subtest, want := range map[string]bool{"TestA/present": false, "TestA/renamed": true} {
		j := &job{command: command{args: []string{"echo", events}}, subtests: []string{subtest}}
		failure := execute(t.Context(), j).failure
		if strings.Contains(failure, subtest+" did not run") != want {
			t.Errorf("%s: the failure is %q", subtest, failure)
		}
	}
}
