//go:build linux

package starter

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// saved is an entry of a snapshot, with a path below the host's directory as JSON spells it.
type saved struct {
	kind, path  string
	user, group int
	mode        fs.FileMode
	inode       int
}

func savedFile(path string) saved { return saved{kind: "file", path: path} }

// hasSnapshot sets the entries of the snapshot, and the lines of its inventory. Without lines, it has no inventory.
func (h backupHost) hasSnapshot(inventory string, entries ...saved) {
	h.t.Helper()
	if inventory != "" {
		entries = append(entries, savedFile("var/lib/restic-backup/inventory"))
		h.answers("restic.dump", "snapshot "+oldTag+"\n"+inventory)
	}
	listing, create := `{"struct_type":"snapshot"}`, ""
	var names []string
	for _, e := range entries {
		names = append(names, "$DIR/"+e.path)
		if e.kind == "file" && !strings.Contains(e.path, `\`) {
			create += "touch $DIR/" + e.path + "\n"
		}
		listing += fmt.Sprintf("\n"+`{"name":"%s","type":%q,"path":"$DIR/%s","uid":%d,"gid":%d,"mode":%d,"inode":%d}`,
			filepath.Base(e.path), e.kind, e.path, e.user, e.group, uint32(e.mode), e.inode)
	}
	h.answers("restic.ls", listing)
	h.put("names", strings.Join(names, "\n")+"\n")
	h.put("restic.diff", "sed 's/^/M    /' $DIR/names")
	h.put("create", create)
	h.put("restic.restore", ". $DIR/create")
}

// hasRawName gives the real bytes of a name that is not valid UTF-8. Call it after hasSnapshot.
func (h backupHost) hasRawName(name string) {
	h.t.Helper()
	h.put("restic.ls", `[ "$2" = --json ] || exec cat $DIR/names`+"\n"+h.read("restic.ls"))
	h.put("names", strings.Replace(h.read("names"), strings.ToValidUTF8(name, `\ufffd`), name, 1))
	h.put("create", h.read("create")+"touch $DIR/"+name+"\n")
}

// withDatabases adds a service that makes dumps, and a stand-in for its loader.
func (h backupHost) withDatabases() {
	h.t.Helper()
	h.put("loader", standIn)
	h.put("dumps/.keep", "")
	h.put("etc/backup-dumps/db-backup.load", `#!/bin/sh`+"\n"+`exec "$DIR/loader" "$@"`)
	h.link("etc/backup-dumps/db-backup.service", "dumps")
}

func (h backupHost) link(name, target string) {
	h.t.Helper()
	if err := os.Symlink(filepath.Join(h.dir, target), filepath.Join(h.dir, name)); err != nil {
		h.t.Fatal(err)
	}
}

func (h backupHost) wantCalls(words, want string) {
	h.t.Helper()
	if got := h.calls(words); got != want {
		h.t.Errorf("the calls are\n%swant\n%s", got, want)
	}
}

func TestARefusedRestoreWritesNothing(t *testing.T) {
	for name, c := range map[string]struct {
		entry         saved
		command, does string
		args, want    string
	}{
		"the running system":       {entry: savedFile("etc/passwd"), want: "would overwrite the running system"},
		"a file for a directory":   {entry: savedFile("data"), want: "a directory here, but not in the snapshot"},
		"a directory for a link":   {entry: saved{kind: "dir", path: "link"}, want: "a directory in the snapshot, but not here"},
		"unsaved files":            {entry: savedFile("data/page"), command: "restic.backup", does: "exit 3", want: "could not be saved first"},
		"a damaged repository":     {entry: savedFile("data/page"), command: "restic.dump", does: `[ "$3" != / ]`, want: "may be the only good copies"},
		"no snapshot":              {command: "restic.snapshots", does: "echo []", want: "has no snapshot latest"},
		"only what was replaced":   {command: "restic.snapshots", does: `echo '[{"id":"1","tags":["gyrum-before-restore"]}]'`, want: "has no snapshot latest"},
		"an incomplete snapshot":   {command: "restic.snapshots", does: `echo '[{"id":"1","tags":["gyrum-incomplete","` + oldTag + `"]}]'`, want: "from a backup that failed"},
		"an option that deletes":   {args: "latest --delete", want: "cannot tell what --delete would overwrite"},
		"an option without value":  {args: "latest --include", want: "needs a value"},
		"a pattern that negates":   {args: "latest --exclude=!a", want: "the only wildcards"},
		"a pattern without match":  {entry: savedFile("data/page"), args: "latest -i /nothing", want: "select nothing"},
		"a database with tables":   {command: "loader.occupied", does: "echo shop", want: `"shop" (db). To save and replace them, add --replace-databases`},
		"a server that is stopped": {command: "loader.occupied", does: "exit 1", want: "cannot be examined"},
		"an unsaved database":      {command: "loader.occupied", does: "echo shop; echo exit 1 >$DIR/systemctl.start", args: "--replace-databases", want: "could not save the present databases"},
		"a missing database role":  {command: "restic.dump", does: "echo snapshot " + oldTag + "; echo dumps other.service 1 /a", want: "cannot load the dumps of other.service"},
	} {
		t.Run(name, func(t *testing.T) {
			h := newBackupHost(t, oldSnapshots)
			h.withDatabases()
			h.succeeds("resume") // the host is live
			h.put("data/page", "newer")
			h.link("link", "data")
			entries := []saved{savedFile("dumps/20260101T000000Z.shop")}
			if c.entry.path != "" {
				entries = append(entries, c.entry)
			}
			h.hasSnapshot("user 0 root", entries...)
			if c.command != "" {
				h.put(c.command, c.does)
			}
			h.refuses(c.want, strings.Fields("restore "+c.args)...)
			if h.hasCalled("restore") || h.calls("loader load") != "" || h.notice() != "" {
				t.Errorf("the notice is %q, and the calls are\n%s", h.notice(), h.read("calls"))
			}
		})
	}
}

func TestARestoreFirstSavesWhatItOverwrites(t *testing.T) {
	h := newBackupHost(t, oldSnapshots)
	h.hasSnapshot("", savedFile("data/page"), savedFile("data/link"), savedFile("other"), savedFile("missing"))
	h.put("data/.keep", "")
	h.succeeds("restore")
	if h.hasCalled("backup") {
		t.Error("a restore that overwrites nothing has made a snapshot")
	}

	h.put("data/page", "newer")
	h.put("other", "newer")
	if err := os.Remove(filepath.Join(h.dir, "data/link")); err != nil {
		t.Fatal(err)
	}
	h.link("data/link", "password")
	h.put("restic.backup", `for a; do case $a in --files-from-raw=*) cp "${a#*=}" $DIR/saved ;; esac; done
		test -L $DIR/data/link && echo '{"snapshot_id":"5a7ed000"}'`)
	h.put("restic.restore", "test -e $DIR/saved && test ! -L $DIR/data/link && . $DIR/create")
	output := h.succeeds("restore")
	paths := strings.ReplaceAll(h.read("saved"), h.dir, "")
	if paths != "/data\x00/missing\x00/other\x00" || !strings.Contains(output, "5a7ed000") || !strings.Contains(h.calls("restic backup"), " --tag=gyrum-before-restore ") {
		t.Errorf("%q were saved with %s%s", paths, h.calls("restic backup"), output)
	}
	if !strings.Contains(output, "has no names of accounts") {
		t.Errorf("the output does not mention the owners: %s", output)
	}
}

func TestARestoreFailsIfAFileIsMissingAfterwards(t *testing.T) {
	h := newBackupHost(t, oldSnapshots)
	h.hasSnapshot("", savedFile("page"))
	h.put("restic.restore", "")
	h.refuses("page is missing after the restore", "restore")
	if !strings.Contains(h.notice(), "has yet to write the files") {
		t.Errorf("the notice is %q", h.notice())
	}
}

func TestARestoreSparesExistingKeys(t *testing.T) {
	h := newBackupHost(t, oldSnapshots)
	h.put("data/ops/authorized_keys", "new key")
	h.put("data/ann/.profile", "")
	h.hasSnapshot("", savedFile("data/ops/authorized_keys"), savedFile("data/ann/authorized_keys"))
	// The repeat must complete the file that the first attempt has begun.
	h.put("restic.restore", "touch $DIR/data/ann/authorized_keys; exit 1")
	h.refuses("Not all files were restored", "restore")
	h.put("restic.restore", ". $DIR/create")
	h.succeeds("restore")
	const first = "restic restore --target=/ --exclude=$DIR/var/lib/restic-backup --exclude=$DIR/data/ops/authorized_keys 01d00000\n"
	h.wantCalls("restic restore", first+first)

	h.put("calls", "")
	h.succeeds("restore", "latest", "--include", "ann")
	h.wantCalls("restic restore", "restic restore --target=/ --include=ann --include=!$DIR/var/lib/restic-backup --include=!$DIR/data/ann/authorized_keys 01d00000\n")
}

func TestOwnersFollowTheirNames(t *testing.T) {
	h := newBackupHost(t, oldSnapshots)
	h.answers("getent.passwd", "root:x:0:0::/nonexistent:\nann:x:1000:1000::/nonexistent:\nops:x:1001:1001::/nonexistent:\nimage:x:1002:1002::/nonexistent:")
	h.answers("getent.group", "root:x:0:\nstaff:x:51:")
	entries := []saved{
		{kind: "dir", path: "data", user: 1000},
		{kind: "file", path: "data/ann", user: 1001, group: 50, mode: fs.ModeSetuid | 0o700},
		{kind: "file", path: `data/caf\ufffd`, user: 1000},
		{kind: "file", path: "data/free", user: 1003},
		{kind: "file", path: "data/gone", user: 1002, mode: fs.ModeSetuid | 0o700},
		{kind: "file", path: "data/root"},
		{kind: "file", path: "data/volume/x", user: 1000},
	}
	for _, name := range []string{"ann", "caf\xe9", "free", "gone", "root", "volume/x"} {
		h.put("data/"+name, "")
	}
	h.hasSnapshot("user 0 root\nuser 1000 ops\nuser 1001 ann\nuser 1002 gone\ngroup 0 root\ngroup 50 staff\nmounted $DIR/data/volume", entries...)
	h.hasRawName("data/caf\xe9")
	for range 2 {
		h.put("calls", "")
		output := h.succeeds("restore")
		h.wantCalls("chown", "chown -h -- 0:0 $DIR/data/gone\nchown -h -- 1000:51 $DIR/data/ann\n"+
			"chown -h -- 1001:0 $DIR/data $DIR/data/caf\xe9\n")
		for _, want := range []string{
			"user 1002 (gone) has no account here", "go to root, because that is now the number of image",
			"/data/free', keep that number", "/data/volume keeps the numbers",
		} {
			if !strings.Contains(output, want) {
				t.Errorf("the output lacks %q: %s", want, output)
			}
		}
	}
	if info, err := os.Stat(filepath.Join(h.dir, "data/gone")); err != nil || info.Mode()&fs.ModeSetuid != 0 {
		t.Errorf("a program of a missing account runs as root: %v, %v", info, err)
	}
	info, err := os.Stat(filepath.Join(h.dir, "data/ann"))
	if err != nil || info.Mode()&fs.ModeSetuid == 0 {
		t.Errorf("the set-user-ID bit is lost: %v, %v", info, err)
	}

	// restic also restores the directories above an included file, so these get their present owner
	// back.
	h.put("calls", "")
	h.succeeds("restore", "latest", "--include", h.dir+"/d*/a?n")
	h.wantCalls("chown", fmt.Sprintf("chown -h -- 1000:51 $DIR/data/ann\nchown -h %d:%d $DIR/data\n",
		os.Getuid(), os.Getgid()))
}

func TestTheInventoryRemembersWhatContainersHaveMounted(t *testing.T) {
	h := newBackupHost(t, "[]")
	h.answers("docker.ps", "c1")
	h.answers("docker.inspect", "/\n$DIR/a b\n")
	h.succeeds("run")
	h.answers("docker.inspect", "$DIR/later")
	h.succeeds("run")
	_, mounted, _ := strings.Cut(strings.ReplaceAll(h.read("var/lib/restic-backup/inventory"), h.dir, ""), "\n")
	if mounted != "mounted /a b\nmounted /later\n" {
		t.Errorf("the inventory has %q", mounted)
	}
}

func TestBackupsWaitUntilTheDatabasesAreLoaded(t *testing.T) {
	h := newBackupHost(t, oldSnapshots)
	h.withDatabases()
	h.succeeds("resume")
	h.hasSnapshot("", savedFile("dumps/20260101T000000Z.shop"))
	// The loader kills the restore, through the subshell of its pipeline.
	h.put("loader.load", `echo shop >>"$LOAD_RECORD"; echo echo shop >$DIR/loader.occupied
		kill -KILL $(cut -d' ' -f4 /proc/$PPID/stat)`)
	h.refuses("", "restore")
	h.refuses("has yet to load the databases of db", "run")
	if h.hasCalled("forget") || !strings.HasSuffix(h.notice(), "\nrestic-backup restore 01d00000\n") {
		t.Errorf("the notice is %q, and the calls are\n%s", h.notice(), h.calls("restic"))
	}

	h.put("loader.load", "")
	h.answers("loader.occupied", "shop\nblog")
	h.refuses("is not loaded over a database that has tables", "restore")
	h.answers("loader.occupied", "shop")
	h.succeeds("restore")
	h.succeeds("run")

	// Once the restore has succeeded, the database is in use.
	h.refuses("--replace-databases", "restore")
	h.succeeds("restore", "--replace-databases")
}

func TestWhichDumpsARestoreLoads(t *testing.T) {
	const first, second, third = "dumps/20260101T000000Z.", "dumps/20260102T000000Z.", "dumps/20260103T000000Z."
	const named = "dumps db-backup.service 20260102T000000Z $DIR/dumps"
	for name, c := range map[string]struct{ tag, inventory, want string }{
		"those of the backup":   {"gyrum", named, second + "b " + second + "a"},
		"without an inventory":  {"gyrum", "", third + "a"},
		"after a failed backup": {"gyrum-incomplete", named, third + "a " + second + "b " + first + "c"},
	} {
		t.Run(name, func(t *testing.T) {
			h := newBackupHost(t, strings.Replace(oldSnapshots, `"gyrum"`, `"`+c.tag+`"`, 1))
			h.withDatabases()
			h.hasSnapshot(c.inventory, savedFile(first+"a"), savedFile(first+"c"), savedFile(second+"a"), savedFile(second+"b"), savedFile(third+"a"), savedFile("dumps/mine"))
			h.succeeds("restore", "01d00000")
			h.wantCalls("loader load", "loader load "+strings.ReplaceAll(c.want, "dumps/", "$DIR/dumps/")+"\n")
		})
	}
}
