//go:build fixtures

package upgrade

import (
	"flag"
	"net/http"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/klauspost/compress/zstd"

	"gyrum.ai/tools/tests/realhost"
)

var (
	releaseName = flag.String("release", "", "the name of the release")
	checkout    = flag.String("checkout", "", "the absolute path of its checkout, after make build")
)

// TestWrite runs the programs of a release on a test host and packs what they store into testdata.
func TestWrite(t *testing.T) {
	if *releaseName == "" || *checkout == "" {
		t.Fatal("give -release NAME and -checkout DIRECTORY")
	}
	work := t.TempDir()
	if out, err := exec.Command("sh", "testdata/prepare.sh", *checkout, work).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	h := boot(t, filepath.Join(*checkout, "bin"), realhost.Bind{Outside: work, Inside: "/w", Writable: true})
	go http.Serve(h.Listen("127.0.0.1:80"), http.FileServer(http.Dir(work)))
	scripts, _ := filepath.Glob("testdata/write*.sh")
	for _, script := range scripts {
		h.Write("/root/"+filepath.Base(script), read(t, script))
	}
	h.Shell("sh -x /root/write.sh " + *releaseName + " 2>&1")
	z, err := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedBestCompression))
	if err != nil {
		t.Fatal(err)
	}
	write(t, filepath.Join("testdata", *releaseName+suffix), string(z.EncodeAll([]byte(read(t, work+"/fixture.tar")), nil)))
}
