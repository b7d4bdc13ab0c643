package host_test

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/fsys"
)

// A user made a file in /tmp with the declared content and has it open. The owner or mode alone is to change. The user
// must not have the new file, and what he writes into the old one must not get there.
func TestAFileOfAnotherUserIsReplaced(t *testing.T) {
	const user = 1000
	owner := func(path string) string {
		return fmt.Sprintf(`{"group":"root","kind":"file","mode":"0755","owner":"root","path":%q}`, path)
	}
	mode := func(path string) string { return fmt.Sprintf(`{"kind":"file","mode":"0755","path":%q}`, path) }
	for name, c := range map[string]struct {
		declared   drift.Resource
		capability string
		request    string
		uid        uint32
		content    string
	}{
		"owner": {declare(`{"type":"file","id":"file:/tmp/f","path":"/tmp/f","content":"ours"}`), "file_owner", owner("/tmp/f"), user, "ours"},
		"mode": {declare(`{"type":"file","id":"file:/tmp/f","path":"/tmp/f","content":"ours","owner":"root","group":"root"}`),
			"file_mode", mode("/tmp/f"), 0, "ours"},
		"secret":    {declare(`{"type":"file","id":"file:/tmp/f","path":"/tmp/f","content":{"secret_ref":"file:/s"}}`), "file_owner", owner("/tmp/f"), user, "1234"},
		"variables": {declare(`{"type":"env","id":"env:/tmp/f","path":"/tmp/f","vars":{"A":"b"}}`), "file_owner", owner("/tmp/f"), user, "A=b\n"},
		"own type":  {declare(`{"type":"x_copy","id":"x_copy:/tmp/f","path":"/tmp/f","content":"ours"}`), "file_mode", mode("/tmp/f"), user, "ours"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newStage(t, c.declared)
			s.secrets["file:/s"] = "1234"
			s.fs.AddDir("/tmp", 0o1777, 0, 0)
			s.fs.Add("/tmp/f", fsys.Info{Kind: fsys.KindFile, Mode: 0o700, UID: c.uid, GID: c.uid}, "theirs")
			root, err := s.fs.WritableRoot()
			if err != nil {
				t.Fatal(err)
			}
			tmp, err := root.OpenWritable("tmp")
			if err != nil {
				t.Fatal(err)
			}
			open, err := tmp.OpenAppend("f", 0)
			if err != nil {
				t.Fatal(err)
			}
			s.want(s.do(c.capability, c.request), `{}`)
			if _, err := open.Write([]byte(" and more")); err != nil {
				t.Fatal(err)
			}
			if got, _ := s.fs.Content("/tmp/f"); got != c.content {
				t.Errorf("the file reads %q, want %q", got, c.content)
			}
			if got, err := tmp.Lstat("f"); err != nil || got.UID != 0 || got.Mode != 0o755 {
				t.Errorf("got %+v, %v", got, err)
			}
			if all := strings.Join(s.effects, "\n"); !strings.Contains(all, "_replace /tmp/f") {
				t.Errorf("the effects are %s", all)
			}
		})
	}
}

// Without a declared content there is nothing to replace the file by.
func TestAFileOfAnotherUserWithoutDeclaredContent(t *testing.T) {
	s := newStage(t, declare(`{"type":"x_access","id":"x_access:/tmp/f","path":"/tmp/f"}`))
	s.fs.AddDir("/tmp", 0o1777, 0, 0)
	s.fs.Add("/tmp/f", fsys.Info{Kind: fsys.KindFile, Mode: 0o644, UID: 1000, GID: 1000}, "theirs")
	s.holds(s.do("file_owner", `{"group":"root","kind":"file","mode":"0755","owner":"root","path":"/tmp/f"}`),
		`"code":"unsafe-path"`, "replace it by a copy")
}

// The owner of a link can lead it elsewhere before it changes hands.
func TestALinkChangesHandsWithItsDeclaredTarget(t *testing.T) {
	s := newStage(t, declare(`{"type":"symlink","id":"symlink:/tmp/l","path":"/tmp/l","target":"/etc/ours"}`))
	s.fs.AddDir("/tmp", 0o1777, 0, 0)
	s.fs.AddLink("/tmp/l", "/etc/theirs", 1000)
	s.want(s.do("symlink_owner", `{"group":"root","owner":"root","path":"/tmp/l"}`), `{}`)
	s.holds(s.ask("file_stat", `{"path":"/tmp/l"}`), `"target":"/etc/ours"`, `"owner":"root"`)
}

// A check already says that a directory will not be given away.
func TestADirectoryThatIsNotGivenAway(t *testing.T) {
	const declared = `{"type":"directory","id":"directory:/home/u/d","path":"/home/u/d","mode":"0755","owner":"www-data","group":"www-data"}`
	s := newStage(t, declare(declared))
	s.fs.AddDir("/home/u", 0o755, 33, 33)
	s.fs.AddDir("/home/u/d", 0o700, 0, 0)
	const question = `{"path":"/home/u/d"}`
	if got := s.ask("file_stat", question); strings.Contains(got, "refused") {
		t.Errorf("an empty one can be replaced, but the answer is %s", got)
	}
	s.fs.AddFile("/home/u/d/private", "", 0o644)
	s.r.Forget()
	s.holds(s.ask("file_stat", question), `"refused":"/home/u/d is not empty`)
	s.holds(s.do("file_owner", `{"group":"www-data","kind":"directory","mode":"0755","owner":"www-data","path":"/home/u/d"}`), `"code":"unsafe-path"`)
}

// An undo copies the present content, unless it may be that of another file.
func TestAnUndoCopiesOnlyAFileThatNobodyCouldExchange(t *testing.T) {
	for name, c := range map[string]struct {
		dirMode, dirUID, fileUID uint32
		owner, mode, refusal     string
	}{
		"in a directory of root":      {0o755, 0, 33, "root", "0644", ""},
		"in its owner's directory":    {0o755, 33, 33, "www-data", "0644", ""},
		"in a shared directory":       {0o1777, 0, 33, "root", "0644", "put it there"},
		"root's, moved in by a user":  {0o755, 33, 0, "www-data", "0644", "put it there"},
		"for root, in a user's place": {0o755, 33, 33, "root", "0644", "put it there"},
		"with a set-group-id bit":     {0o755, 0, 33, "root", "2755", "set-id bit"},
	} {
		t.Run(name, func(t *testing.T) {
			res := declare(`{"type":"file","id":"file:/d/f","path":"/d/f"}`)
			res.Role = "undo-files"
			s := newStage(t)
			s.undoing = true
			s.begin(res)
			s.fs.AddDir("/d", c.dirMode, c.dirUID, c.dirUID)
			s.fs.Add("/d/f", fsys.Info{Kind: fsys.KindFile, Mode: 0o660, UID: c.fileUID, GID: c.fileUID}, "present")
			reply := s.do("file_owner", fmt.Sprintf(`{"group":"root","kind":"file","mode":%q,"owner":%q,"path":"/d/f"}`, c.mode, c.owner))
			if c.refusal != "" {
				s.holds(reply, `"code":"unsafe-path"`, c.refusal)
				return
			}
			s.want(reply, `{}`)
			s.holds(s.ask("file_stat", `{"path":"/d/f"}`), `"mode":"0644"`, `"owner":"`+c.owner+`"`)
			if got, _ := s.fs.Content("/d/f"); got != "present" {
				t.Errorf("the file reads %q", got)
			}
		})
	}
}
