package fsys_test

import (
	"encoding/binary"
	"testing"

	"gyrum.ai/internal/system/fsys"
)

// acl returns an access ACL with these entries: a tag and its permissions.
func acl(entries ...uint16) []byte {
	out := binary.LittleEndian.AppendUint32(nil, 2)
	for i := 0; i < len(entries); i += 2 {
		out = binary.LittleEndian.AppendUint16(out, entries[i])
		out = binary.LittleEndian.AppendUint16(out, entries[i+1])
		out = binary.LittleEndian.AppendUint32(out, 1000)
	}
	return out
}

func TestEveryoneMay(t *testing.T) {
	const owner, user, group, mask, other = 0x01, 0x02, 0x04, 0x10, 0x20
	for _, c := range []struct {
		name string
		mode uint32
		acl  []byte
		want bool
	}{
		{"public", 0o644, nil, true},
		{"of a group", 0o640, nil, false},
		{"of the owner", 0o600, nil, false},
		{"closed to the group only", 0o604, nil, false},
		{"one more user", 0o644, acl(owner, 6, user, 4, group, 4, mask, 4, other, 4), true},
		{"one user less", 0o644, acl(owner, 6, user, 0, group, 4, mask, 4, other, 4), false},
		{"a mask that takes it from users", 0o604, acl(owner, 6, user, 4, group, 4, mask, 0, other, 4), false},
		{"others not", 0o640, acl(owner, 6, user, 4, group, 4, mask, 4, other, 0), false},
		{"damaged", 0o644, []byte{2, 0}, false},
	} {
		if got := fsys.EveryoneMay(fsys.Info{Mode: c.mode}, c.acl, fsys.MayRead); got != c.want {
			t.Errorf("%s: %v", c.name, got)
		}
	}
}

func TestModeWithoutACL(t *testing.T) {
	const owner, user, group, mask, other = 0x01, 0x02, 0x04, 0x10, 0x20
	for _, c := range []struct {
		name       string
		mode, want uint32
		acl        []byte
	}{
		{"no ACL", 0o4664, 0o4664, nil},
		{"the group has less than the mask", 0o660, 0o600, acl(owner, 6, user, 6, group, 0, mask, 6, other, 0)},
		{"a user more", 0o664, 0o644, acl(owner, 6, user, 6, group, 4, mask, 6, other, 4)},
		{"a user less, who could be in the group or not", 0o644, 0o600, acl(owner, 6, user, 0, group, 4, mask, 4, other, 4)},
	} {
		if got := fsys.ModeWithoutACL(c.mode, c.acl); got != c.want {
			t.Errorf("%s: %04o, want %04o", c.name, got, c.want)
		}
	}
}
