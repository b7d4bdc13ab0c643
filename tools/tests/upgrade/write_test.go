//go:build fixtures

package upgrade

import (
	"flag"
	"maps"
	"net/http"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"

	"gyrum.ai/tools/tests/realhost"
)

var (
	releaseName = flag.String("release", "", "the version of the release")
	checkout    = flag.String("checkout", "", "the absolute path of its checkout, after make build")
)

// beginRecording ends a test unless the flags name a release and its checkout. Afterwards, it
// gives the files that root has recorded to the owner of the work tree.
func beginRecording(t *testing.T) {
	isNamed := commits[*releaseName] != "" && *checkout != ""
	if !isNamed {
		t.Fatal("give -checkout DIRECTORY, and -release with a version in packaging/released-commits")
	}

	why := realhost.Missing()
	if why != "" { // a skipped recording would look like a complete one
		t.Fatal(why)
	}

	t.Cleanup(func() {
		out, err := exec.Command("chown", "-Rh", "--reference=.", "testdata").CombinedOutput()
		if err != nil {
			t.Errorf("%v: %s", err, out)
		}
	})
}

// TestWrite runs the programs of a release on a test host. It packs what they store into testdata
// if formats lists something for the release. Otherwise they must have stored nothing new.
func TestWrite(t *testing.T) {
	beginRecording(t)

	work := t.TempDir()
	out, err := exec.Command("sh", "testdata/prepare.sh", *checkout, work, *releaseName).CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	h := boot(t, filepath.Join(*checkout, "bin"), realhost.Bind{Outside: work, Inside: "/w", Writable: true})
	go http.Serve(h.Listen("127.0.0.1:80"), http.FileServer(http.Dir(work)))
	scripts, _ := filepath.Glob("testdata/write*.sh")
	for _, script := range scripts {
		h.Write("/root/"+filepath.Base(script), read(t, script))
	}
	h.Shell("sh -x /root/write.sh " + *releaseName + " 2>&1")

	written := []byte(read(t, work+"/fixture.tar"))
	if !slices.Contains(archivedReleases(), *releaseName) {
		added := addedFields(t, filesIn(t, written), *releaseName)
		if len(added) > 0 {
			t.Errorf("list these new fields in formats, under %s:\n%s", *releaseName, strings.Join(added, "\n"))
		}
		return
	}

	z, err := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedBestCompression))
	if err != nil {
		t.Fatal(err)
	}
	write(t, archiveFile(*releaseName), string(z.EncodeAll(written, nil)))
}

// addedFields returns the JSON fields in some files that no archive before a release has.
func addedFields(t *testing.T, files map[string][]byte, release string) []string {
	added := fieldsIn(files)
	for _, earlier := range archivedReleases() {
		if since(earlier, release) {
			break
		}
		for field := range fieldsIn(archivedFiles(t, earlier)) {
			delete(added, field)
		}
	}
	return slices.Sorted(maps.Keys(added))
}

var (
	jsonField = regexp.MustCompile(`"[a-z][a-z_-]*":`)
	// idInName matches the part of a file's name that differs between two recordings.
	idInName = regexp.MustCompile(`\w{12,}|[0-9]+`)
)

// fieldsIn returns the JSON fields in some files, each after the name of its file.
func fieldsIn(files map[string][]byte) map[string]bool {
	fields := map[string]bool{}
	for name, content := range files {
		if filepath.Base(name) == "hub.tar" { // it has a part of the hub's store, depending on the moment
			continue
		}

		kind := idInName.ReplaceAllString(filepath.Base(name), "*")
		for _, field := range jsonField.FindAll(content, -1) {
			fields[kind+" "+strings.TrimSuffix(string(field), ":")] = true
		}
	}
	return fields
}
