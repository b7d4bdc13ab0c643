package packaging

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"gyrum.ai/tools/internal/plugincache"
	"gyrum.ai/tools/tests/realhost"
)

// ownDist is one test's copy of the directory with the packages, to which it can add files.
type ownDist struct {
	t   *testing.T
	dir string
}

func newDist(t *testing.T) ownDist {
	t.Helper()
	d := ownDist{t, t.TempDir()}
	// apt reads packages as the user _apt.
	d.must(errors.Join(os.Chmod(d.dir, 0o755), plugincache.Link(filepath.Join(work, "dist"), d.dir)))
	return d
}

func (d ownDist) must(err error) {
	d.t.Helper()
	if err != nil {
		d.t.Fatal(err)
	}
}

// withOlder adds the older package. One with the same files is enough for upgrades, and needs no second build.
func (d ownDist) withOlder() ownDist {
	d.t.Helper()
	tree := filepath.Join(d.t.TempDir(), "older")
	d.must(command(d.dir, nil, "dpkg-deb", "--raw-extract", debName(newer), tree))
	d.must(command(tree, nil, "sed", "-i", "s/^Version: .*/Version: "+older+"/", "DEBIAN/control"))
	d.must(command(tree, nil, "sed", "-i", "s/"+newer+"/"+older+"/g", "usr/bin/gyrum"))
	d.must(command(d.dir, nil, "dpkg-deb", "-Znone", "--root-owner-group", "-b", tree, debName(older)))
	return d
}

// withIndex makes the directory a source for apt.
func (d ownDist) withIndex() ownDist {
	d.t.Helper()
	d.must(command(d.dir, nil, "sh", "-c", "apt-ftparchive packages . >Packages"))
	return d
}

// bind shows the directory as /w/dist in a host. It has to follow the bind of /w.
func (d ownDist) bind() realhost.Bind { return realhost.Bind{Outside: d.dir, Inside: "/w/dist"} }
