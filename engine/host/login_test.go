package host_test

import (
	"strings"
	"testing"
)

func TestMembershipsBesideDeclaredGroups(t *testing.T) {
	m := newModel(t, declare(`{"type":"user","id":"user:bob","name":"bob","groups":["sudo"]}`),
		declare(`{"type":"membership","id":"membership:bob#staff","user":"bob","group":"staff"}`),
		declare(`{"type":"membership","id":"membership:bob#sudo","user":"bob","group":"sudo","state":"absent"}`),
		declare(`{"type":"membership","id":"membership:bob#root","user":"bob","group":"root"}`))
	m.ask("user_entry", `{"name":"bob"}`, `{"exists":true,"gid":1000,"group":"bob","groups":["staff"],"home":"/home/bob","joined":["staff"],"local":true,"shell":"/bin/sh","uid":1000}`)
	m.do("user_change", `{"fields":["groups"],"id":"user:bob","name":"bob"}`, "{}")
	m.do("member_remove", `{"id":"membership:bob#sudo","user":"bob"}`, "{}")
	m.do("member_add", `{"id":"membership:bob#root","user":"bob"}`, "{}")
	m.do("member_add", `{"id":"membership:bob#root","user":"eve"}`, "misuse")
	if groups, _ := m.FS.Content("/etc/group"); groups != "root:x:0:bob\nbob:x:1000:\nstaff:x:50:bob\nsudo:x:27:\n" {
		t.Errorf("the groups are\n%s", groups)
	}
}

// The home folders can be on another disk, to which /home leads.
func TestKeysOfAUserBehindALink(t *testing.T) {
	m := newModel(t, declare(`{"type":"ssh_key","id":"ssh_key:bob#a","user":"bob","name":"a","key":"ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJfkNV4OS33ImTXvorZr72q4v5XhVEQKfvqsxOEJ/XaR"}`))
	m.FS.AddLink("/home", "/data/home", 0)
	m.FS.AddDir("/data/home/bob", 0o755, 1000, 1000)
	m.ask("ssh_key_state", `{"id":"ssh_key:bob#a","user":"bob"}`, `{"anchors":0,"managed":0,"path":"/home/bob/.ssh/authorized_keys","same":0}`)
	m.do("ssh_key_write", `{"id":"ssh_key:bob#a","user":"bob"}`, "{}")
}

func TestKeysOfAUser(t *testing.T) {
	const key = "AAAAC3NzaC1lZDI1NTE5AAAAIJfkNV4OS33ImTXvorZr72q4v5XhVEQKfvqsxOEJ/XaR"
	first := declare(`{"type":"ssh_key","id":"ssh_key:bob#a","user":"bob","name":"a","key":"ssh-ed25519 ` + key + ` bob@a"}`)
	m := newModel(t, first, declare(`{"type":"ssh_key","id":"ssh_key:eve#a","user":"eve","name":"a","key":"ssh-ed25519 `+key+`"}`))
	m.ask("ssh_key_state", `{"id":"ssh_key:bob#a","user":"bob"}`, `{"anchors":0,"home":"/home/bob","managed":0,"path":"/home/bob/.ssh/authorized_keys","same":0}`)
	m.FS.AddDir("/home/bob", 0o755, 1000, 1000)
	m.do("ssh_key_write", `{"id":"ssh_key:bob#a","user":"bob"}`, "{}")
	dump := m.FS.Dump()
	if at := dump["/home/bob/.ssh"]; !strings.HasPrefix(at, "directory 0700 1000:1000") {
		t.Errorf("the folder is %s", at)
	}
	if at := dump["/home/bob/.ssh/authorized_keys"]; at != `file 0600 1000:1000 "ssh-ed25519 `+key+` bob@a\n"` {
		t.Errorf("the file is %s", at)
	}
	m.ask("ssh_key_state", `{"id":"ssh_key:bob#a","user":"bob"}`, `{"anchors":0,"managed":1,"path":"/home/bob/.ssh/authorized_keys","same":1}`)
	m.do("ssh_key_write", `{"id":"ssh_key:eve#a","user":"bob"}`, "misuse")
}

// A key that got another name in the manifest stays, whatever happens to the old name.
func TestAKeyWithANewName(t *testing.T) {
	const key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJfkNV4OS33ImTXvorZr72q4v5XhVEQKfvqsxOEJ/XaR"
	m := newModel(t, declare(`{"type":"ssh_key","id":"ssh_key:bob#old","user":"bob","name":"old","key":"`+key+` bob@old","state":"absent"}`),
		declare(`{"type":"ssh_key","id":"ssh_key:bob#new","user":"bob","name":"new","key":"`+key+`","state":"present"}`))
	m.FS.AddDir("/home/bob", 0o755, 0, 0)
	m.FS.AddDir("/home/bob/.ssh", 0o700, 0, 0)
	m.FS.AddFile("/home/bob/.ssh/authorized_keys", "#"+key+" off\n"+key+" bob@old\nother\nno-pty "+key+"\n", 0o600)
	m.ask("ssh_key_state", `{"id":"ssh_key:bob#old","user":"bob"}`, `{"anchors":0,"managed":0,"path":"/home/bob/.ssh/authorized_keys","same":0}`)
	m.do("ssh_key_remove", `{"id":"ssh_key:bob#old","user":"bob"}`, "{}")
	m.do("ssh_key_write", `{"id":"ssh_key:bob#new","user":"bob"}`, "{}")
	if got, _ := m.FS.Content("/home/bob/.ssh/authorized_keys"); got != "#"+key+" off\n"+key+"\nother\n" {
		t.Errorf("the file is %q", got)
	}
}

// A plain password behind the reference is refused before anything is planned. The same goes for an empty one, which would look like that of
// a locked account.
func TestASecretThatIsNoHashOfAPassword(t *testing.T) {
	for value, want := range map[string]string{"hunter2\n": "is not a password hash", "": "is not a password hash", "$6$a$b": `"password":"differs"`} {
		s := newStage(t, declare(`{"type":"user","id":"user:ann","name":"ann","password":{"secret_ref":"file:/p"}}`))
		s.secrets["file:/p"] = value
		s.fs.AddFile("/etc/shadow", "ann:!:20000:0:99999:7:::\n", 0o640)
		s.holds(s.ask("shadow_entry", `{"id":"user:ann","name":"ann"}`), want)
	}
}
