package access_test

import (
	"encoding/binary"
	"testing"

	"gyrum.ai/engine/host/hosttest"
	"gyrum.ai/internal/effect/access"
	"gyrum.ai/internal/system/fsys"
)

// acl encodes triples of tag, permissions and id.
func acl(entries ...[3]uint32) map[string][]byte {
	raw := binary.LittleEndian.AppendUint32(nil, 2)
	for _, e := range entries {
		raw = binary.LittleEndian.AppendUint32(raw, e[0]|e[1]<<16)
		raw = binary.LittleEndian.AppendUint32(raw, e[2])
	}
	return map[string][]byte{fsys.ACLName: raw}
}

func TestFindNamesTheFirstObstacle(t *testing.T) {
	disk := hosttest.NewHost().FS
	disk.AddDir("/srv/closed", 0o700, 0, 0)
	disk.AddFile("/srv/closed/open", "", 0o644)
	disk.AddDir("/srv/team", 0o710, 0, 50)
	disk.AddFile("/srv/team/open", "", 0o644)
	disk.AddFile("/srv/private", "", 0o600)
	disk.Add("/srv/own", fsys.Info{Kind: fsys.KindFile, Mode: 0o044, UID: 1000}, "")
	disk.Add("/srv/not-team", fsys.Info{Kind: fsys.KindFile, Mode: 0o604, GID: 50}, "")
	for name, mode := range map[string]uint32{"named": 0o640, "masked": 0o610} {
		disk.AddFile("/srv/"+name, "", mode)
		disk.SetAttributes("/srv/"+name, acl([3]uint32{2, 4, 1000}, [3]uint32{4, 0, 0}))
	}
	disk.AddFile("/srv/by-group", "", 0o640)
	disk.SetAttributes("/srv/by-group", acl([3]uint32{4, 0, 0}, [3]uint32{8, 0, 1000}, [3]uint32{8, 4, 50}))
	disk.AddFile("/srv/denied", "", 0o644)
	disk.SetAttributes("/srv/denied", acl([3]uint32{4, 4, 0}, [3]uint32{8, 0, 50}))
	disk.AddLink("/srv/team/up", "../closed/open", 0)
	disk.AddLink("/srv/closed/out", "/etc/passwd", 0)
	disk.AddLink("/srv/team/absolute", "/etc/passwd", 0)
	disk.AddLink("/srv/loop", "loop", 0)

	app, root := access.User{UID: 1000, GIDs: []uint32{1000, 50}}, access.User{}
	for _, c := range []struct {
		user     access.User
		path     string
		want     access.Permission
		obstacle string
	}{
		{app, "/", access.Read, ""},
		{app, "/srv/closed", access.Reach, ""},
		{app, "/srv/closed/open", access.Reach, "/srv/closed"},
		{app, "/srv/closed/out", access.Read, "/srv/closed"},
		{app, "/srv/team/open", access.Read, ""},
		{app, "/srv/team/open", access.Execute, "/srv/team/open"},
		{app, "/srv/team/open/x", access.Read, "/srv/team/open/x"},
		{app, "/srv/team/", access.Read, "/srv/team"},
		{app, "/srv/team/up", access.Read, "/srv/closed"},
		{app, "/srv/team/absolute", access.Read, ""},
		{app, "/srv/private", access.Read, "/srv/private"},
		{app, "/srv/own", access.Read, "/srv/own"},
		{app, "/srv/not-team", access.Read, "/srv/not-team"},
		{app, "/srv/named", access.Read, ""},
		{app, "/srv/masked", access.Read, "/srv/masked"},
		{app, "/srv/by-group", access.Read, ""},
		{app, "/srv/denied", access.Read, "/srv/denied"},
		{app, "/srv/loop", access.Read, "/srv/loop"},
		{app, "/srv/none/x", access.Read, "/srv/none"},
		{root, "/srv/own", access.Read, ""},
		{root, "/srv/closed/open", access.Execute, "/srv/closed/open"},
	} {
		found, err := access.Find(disk, c.user, c.path, c.want)
		if err != nil {
			t.Fatalf("%s: %v", c.path, err)
		}
		got := ""
		if found != nil {
			got = found.Path
		}
		if got != c.obstacle {
			t.Errorf("uid %d, permission %d on %s: the obstacle is %q, want %q", c.user.UID, c.want, c.path, got, c.obstacle)
		}
	}
}
