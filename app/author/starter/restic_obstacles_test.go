//go:build linux

package starter

import (
	"path/filepath"
	"strings"
	"testing"
)

// newRecoveryWithAContainer is like newRecovery, but the snapshot has the dump shop of the host's
// server, and the dump wiki of a container for which the host has no loader.
func newRecoveryWithAContainer(t *testing.T) backupHost {
	h := newRecovery(t)
	h.put("wiki/.keep", "")
	h.hasSnapshot("dumps container-wiki-backup.service 20260101T000000Z $DIR/wiki",
		savedFile("page"), savedFile(dumpPrefix+"shop"), savedFile("wiki/20260101T000000Z.wiki"))
	return h
}

// listsTheContainer adds its loader, which fails until the file up exists.
func (h backupHost) listsTheContainer() {
	h.put("etc/backup-dumps/container-wiki-backup.load", "#!/bin/sh\ntest -e $DIR/up && exec $DIR/loader \"$@\"")
	h.link("etc/backup-dumps/container-wiki-backup.service", "wiki")
}

func TestAServerThatIsDownHoldsBackOnlyItsOwnDumps(t *testing.T) {
	h := newRecoveryWithAContainer(t)
	h.listsTheContainer()
	for _, want := range []string{"shop", ""} {
		h.refuses("not loaded: wiki (container-wiki).", "restore")
		h.hasLoaded(want)
	}
	if !h.has("page") {
		t.Error("the files are not restored")
	}
	h.refuses("has yet to load wiki", "run")

	h.put("up", "")
	h.put("tables.wiki", "")
	h.refuses("is not loaded over a database that has tables", "restore")
	h.succeeds("restore", "--replace-databases")
	h.hasLoaded("wiki")
}

func TestAHostWithItsOwnSnapshotsIsLiveDespiteASecondMachine(t *testing.T) {
	h := newRecoveryWithAContainer(t)
	h.listsTheContainer()
	h.answers("restic.snapshots", "[]")
	h.succeeds("run")

	h.answers("restic.snapshots", oldSnapshots)
	h.refuses("add --include", "restore")
	h.hasLoaded("")
}

func TestTheDumpsOfAnUnlistedContainerAreOnlyFiles(t *testing.T) {
	h := newRecoveryWithAContainer(t)
	output := h.succeeds("restore")
	h.hasLoaded("shop")
	if !strings.Contains(output, "/wiki/20260101T000000Z.* are restored only as files") || h.notice() != "" {
		t.Errorf("the notice is %q: %s", h.notice(), output)
	}
}

func TestARefusedRestoreKeepsTheDumpsUntilTheNextBackup(t *testing.T) {
	h := newRecovery(t)
	h.succeeds("resume")
	h.put("systemctl.start", "[ -e $DIR/var/lib/restic-backup.keep-dumps ] || touch $DIR/expired")
	h.put("page/a directory", "")
	h.refuses("Nothing was restored", "restore")
	if h.has("expired") {
		t.Error("the restore has let the dumps expire")
	}

	h.succeeds("run")
	if !h.has("expired") {
		t.Error("the dumps never expire")
	}
}

func TestAnUnfinishedRestoreOfVersion4GoesOn(t *testing.T) {
	h := newRecovery(t)
	h.install("earlier/0.9.0/host-roles/restic/files")
	h.put("result.geo", "")
	h.refuses("not loaded: geo (db)", "restore")
	h.hasLoaded("shop geo blog")
	h.failsToRestore("-i", "page")

	h.install("library/host-roles/restic/files")
	h.succeeds("restore", "-i", "page")
	h.put("page", "newer")
	h.remove("result.geo")
	h.succeeds("restore")
	h.hasLoaded("geo")
	if h.read("page") != "newer" || h.notice() != "" {
		t.Errorf("the page has %q, and the notice is %q", h.read("page"), h.notice())
	}
}

func TestWhichIntactFilesANewResticGets(t *testing.T) {
	for name, c := range map[string]struct{ diff, spared string }{
		"none if nothing needs a repair": {"M    $DIR/page", "second plain open queue"},
		"those that it cannot harm":      {"M    $DIR/page\nU    $DIR/plain", "second open queue"},
	} {
		t.Run(name, func(t *testing.T) {
			h := newBackupHost(t, oldSnapshots)
			entries := []saved{
				{kind: "file", path: "page", inode: 1}, {kind: "file", path: "second", inode: 1},
				{kind: "file", path: "plain", inode: 2}, {kind: "file", path: "open", inode: 3},
				{kind: "fifo", path: "queue", inode: 4},
			}
			for _, e := range entries {
				h.put(e.path, "")
			}
			h.hasSnapshot("", entries...)
			h.answers("restic.version", "restic 0.17.0 compiled with go")
			h.answers("restic.diff", c.diff)
			h.holdsOpen("3>>" + filepath.Join(h.dir, "open"))

			h.succeeds("restore")
			exclusions := strings.ReplaceAll(" var/lib/restic-backup "+c.spared, " ", " --exclude=$DIR/")
			h.wantCalls("restic restore", "restic restore --target=/"+exclusions+" 01d00000\n")
		})
	}
}
