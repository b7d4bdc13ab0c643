package undo

import (
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/engine/baseline"
	"gyrum.ai/engine/host"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/sudoers"
	"gyrum.ai/internal/system/fsys"
)

func keyLine(name string) string { return "ssh-ed25519 " + strings.Repeat(name[:1], 68) + " " + name }

// createdThing returns a thing that gyrum has created.
func createdThing(declared string) *thing {
	r := baseline.ResourceOf(json.RawMessage(declared))
	t := &thing{on: factsOf(nil), Changed: host.Changed{Name: r.ID, Declared: r.Declared}, id: r.ID, created: true}
	if kind, name := r.Owned(); name != "" && !r.Traits().Shared {
		t.Kind, t.Name = kind, name
	}
	return t
}

func TestTheLastAdministratorKeepsItsLogin(t *testing.T) {
	key := func(user, name string) string {
		return `{"type":"ssh_key","id":"` + user + "#" + name + `","user":"` + user + `","key":"` + keyLine(name) + `","state":"present"}`
	}
	const (
		account    = `{"type":"user","id":"ops","name":"ops","state":"present"}`
		membership = `{"type":"membership","id":"sudo","user":"ops","group":"sudo","state":"present"}`
		dropIn     = `{"type":"file","id":"sudoers","path":"/etc/sudoers.d/dev","state":"present"}`
	)
	const opsKeys, rootKeys, devKeys = "home/ops/.ssh/authorized_keys", "root/.ssh/authorized_keys", "home/dev/.ssh/authorized_keys"
	for name, c := range map[string]struct {
		files           map[string]string
		going, declared []string
		want            string
	}{
		"the only key":                               {going: []string{key("ops", "ann")}},
		"its account":                                {going: []string{account}},
		"its group":                                  {going: []string{membership}},
		"one of two keys":                            {files: map[string]string{opsKeys: keyLine("ann") + "\n" + keyLine("bob")}, going: []string{key("ops", "bob")}, want: "ops#bob"},
		"both of two keys":                           {files: map[string]string{opsKeys: keyLine("ann") + "\n" + keyLine("bob")}, going: []string{key("ops", "ann"), key("ops", "bob")}},
		"a key that is replaced":                     {going: []string{key("ops", "ann")}, declared: []string{key("ops", "bob")}, want: "ops#ann"},
		"a key of somebody else is new":              {going: []string{key("ops", "ann")}, declared: []string{key("dev", "bob")}},
		"root has a key":                             {files: map[string]string{rootKeys: keyLine("eve")}, going: []string{account, membership}, want: "ops sudo"},
		"sshd refuses root":                          {files: map[string]string{rootKeys: keyLine("eve"), "etc/ssh/sshd_config": "PermitRootLogin no"}, going: []string{account}},
		"a key in another file":                      {files: map[string]string{"keys/ops": keyLine("eve"), "etc/ssh/sshd_config": "AuthorizedKeysFile /keys/%u .ssh/authorized_keys"}, going: []string{key("ops", "ann")}, want: "ops#ann"},
		"root's only key":                            {files: map[string]string{rootKeys: keyLine("eve")}, going: []string{key("root", "eve")}, want: "root#eve"},
		"root has only a password":                   {files: map[string]string{"etc/shadow": "root:$y$hash:1::::::\n"}, going: []string{account}},
		"the other user has no sudo":                 {files: map[string]string{devKeys: keyLine("bob")}, going: []string{account, key("dev", "bob")}, want: "dev#bob"},
		"the other user has sudo":                    {files: map[string]string{devKeys: keyLine("bob"), "etc/sudoers.d/dev": "dev ALL=(ALL) NOPASSWD: ALL"}, going: []string{account}, want: "ops"},
		"the other user loses sudo too":              {files: map[string]string{devKeys: keyLine("bob"), "etc/sudoers.d/dev": "dev ALL=(ALL) ALL"}, going: []string{account, dropIn}},
		"the other user may run one tool":            {files: map[string]string{devKeys: keyLine("bob"), "etc/sudoers.d/dev": "dev ALL=(ALL) /bin/ls"}, going: []string{account}},
		"the other one has expired":                  {files: map[string]string{rootKeys: keyLine("eve"), "etc/shadow": "root:*:1:::::1:\n"}, going: []string{account}},
		"the last password":                          {files: map[string]string{opsKeys: "", "etc/shadow": "ops:$y$hash:1::::::\n"}, going: []string{account}},
		"the other user lacks the password for sudo": {files: map[string]string{devKeys: keyLine("bob"), "etc/sudoers.d/dev": "dev ALL=(ALL) ALL"}, going: []string{account}},
		"an included file":                           {files: map[string]string{"etc/sudoers": "@include /etc/team", "etc/team": "ops ALL=ALL"}, going: []string{`{"type":"file","id":"team","path":"/etc/team"}`}},
		"an alias":                                   {files: map[string]string{"etc/sudoers": "User_Alias A = ops\nA ALL=(ALL) ALL"}, going: []string{account, key("ops", "ann"), membership}},
		"an alias, and another key":                  {files: map[string]string{"etc/sudoers": "A ALL=(ALL) ALL", opsKeys: keyLine("ann") + "\n" + keyLine("bob")}, going: []string{key("ops", "bob")}, want: "ops#bob"},
		"an alias, and a password of root":           {files: map[string]string{"etc/sudoers": "A ALL=(ALL) ALL", "etc/shadow": "root:$y$hash:1::::::\n", "etc/ssh/sshd_config": "Port 22"}, going: []string{key("ops", "ann")}},
		"an unreadable shadow file":                  {files: map[string]string{rootKeys: keyLine("eve"), "etc/shadow": "damaged"}, going: []string{account}},
		"root's key is for backups":                  {files: map[string]string{rootKeys: `command="backup" ` + keyLine("eve")}, going: []string{account}},
		"root's key expires":                         {files: map[string]string{rootKeys: `Expiry-Time="20200101" ` + keyLine("eve")}, going: []string{account}},
		"root is not in AllowUsers":                  {files: map[string]string{rootKeys: keyLine("eve"), "etc/ssh/sshd_config": "AllowUsers ops"}, going: []string{account}},
		"root's key is declared absent":              {files: map[string]string{rootKeys: keyLine("eve")}, going: []string{account}, declared: []string{strings.Replace(key("root", "eve"), "present", "absent", 1)}},
		"the line with its sudo rule":                {files: map[string]string{"etc/sudoers": "ops ALL=ALL\n"}, going: []string{`{"type":"line","id":"rule","path":"/etc/sudoers","line":"ops ALL=ALL"}`}},
	} {
		root := t.TempDir()
		contents := map[string]string{
			"etc/passwd":  "root:x:0:0::/root:/bin/sh\nops:x:1000:1000::/home/ops:/bin/sh\ndev:x:1001:1001::/home/dev:/bin/sh\n",
			"etc/group":   "sudo:x:27:ops\n",
			"etc/sudoers": "Defaults env_reset\n%sudo ALL=(ALL:ALL) NOPASSWD: ALL # comment\n",
			opsKeys:       keyLine("ann"),
		}
		maps.Copy(contents, c.files)
		for file, content := range contents {
			if err := write(path.Join(root, file), []byte(content)); err != nil {
				t.Fatal(err)
			}
		}
		var going []*thing
		for _, declared := range c.going {
			going = append(going, createdThing(declared))
		}
		var resources []drift.Resource
		for _, declared := range c.declared {
			resources = append(resources, baseline.ResourceOf(json.RawMessage(declared)))
		}
		var got []string
		spared := factsBelow(root).logins().lastWayIn(going, resources, true)
		for _, t := range going {
			if !spared[t] {
				got = append(got, t.id)
			}
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: %q go, want %q", name, got, c.want)
		}
	}
}

func TestWhomSudoersNames(t *testing.T) {
	for line, want := range map[string]string{
		"ann , %sudo ALL=(ALL:ALL) NOPASSWD: ALL # all": "[{[ann %sudo] false true true}]",
		"ann ALL=(www-data) ALL":                        "[{[ann] false false false}]",
		"ann db=ALL":                                    "[{[ann] false false false}]",
		"ALL,!ann ALL=ALL":                              "[{[ALL !ann] false false false}]",
		"ann ALL=ALL, \\\n !/bin/sh":                    "[{[ann] false false false}]",
		`User_Alias A = ann, "%ops" : B = bob`:          "[{[ann %ops bob] true false false}]",
		"Defaults:ann umask=077\nCmnd_Alias C = ALL\n#includedir /a=b\n# ann ALL=ALL": "[]",
	} {
		if got := fmt.Sprint(sudoers.Parse(line)); got != want {
			t.Errorf("%s: got %s, want %s", line, got, want)
		}
	}
}

func FuzzSudoers(f *testing.F) {
	f.Add("ann, %sudo ALL=(ALL) NOPASSWD: ALL\n#includedir /etc/sudoers.d\nDefaults:ann !lecture\nUser_Alias A = b : C = d\n")
	f.Fuzz(func(t *testing.T, text string) {
		for _, entry := range sudoers.Parse(text) {
			if slices.Contains(entry.Users, "") || entry.IsUnrestricted && !strings.Contains(text, "ALL") {
				t.Errorf("%+v is not in the file", entry)
			}
		}
	})
}

func TestWhichKindsArePruned(t *testing.T) {
	pruned := []string{
		`"ssh_key"`, `"membership"`, `"acl"`, `"postgres_grant"`, `"postgres_role"`, `"mysql_user"`, `"setting"`, `"user","name":"u"`,
		`"sysctl","name":"a.b","file":"/f"`, `"ufw_rule","direction":"in","port":80`, `"nftables_table","name":"t","rules":"policy accept;"`,
	}
	left := []string{
		`"package","name":"p"`, `"group","name":"g"`, `"postgres_database"`, `"mysql_database"`, `"mount","path":"/m"`, `"swap","path":"/s"`,
		`"locale","name":"l"`, `"debconf"`, `"alternative"`, `"command"`, `"systemd_unit","name":"srv.mount"`, `"systemd_unit","name":"ufw.service"`,
		`"ufw_rule","direction":"in","policy":"deny"`,
		`"nftables_table","name":"t","rules":"policy  drop;"`,
	}
	for _, fields := range slices.Concat(pruned, left) {
		it := createdThing(`{"state":"present","type":` + fields + `}`)
		if got := it.isPrunable(); got != slices.Contains(pruned, fields) {
			t.Errorf("%s: pruned is %t", fields, got)
		}
		it.created = false
		if it.isPrunable() {
			t.Errorf("%s is pruned although it was there before", fields)
		}
	}
}

func TestARenamedFirewallRuleStays(t *testing.T) {
	rule := func(name, fields string) string {
		return `{"type":"ufw_rule","id":"ufw_rule:` + name + `","name":"` + name + `","direction":"in","state":"present",` + fields + `}`
	}
	old := createdThing(rule("web", `"port":80`))
	for fields, isSame := range map[string]bool{`"port":80`: true, `"port":"80","from":"any"`: true, `"port":81`: false, `"port":80,"from":"10.0.0.0/8"`: false} {
		successor := old.on.newSuccessors([]drift.Resource{baseline.ResourceOf(json.RawMessage(rule("http", fields)))}).of(old)
		if (successor != "") != isSame {
			t.Errorf("%s: the successor is %q", fields, successor)
		}
	}
}

// reading is a Machine that is only asked.
type reading struct{ config host.ReadConfig }

func (r reading) Reading() host.ReadConfig { return r.config }

func (reading) Writing() host.WriteConfig { return host.WriteConfig{} }

// factsBelow returns the facts of a machine whose files are below a directory.
func factsBelow(root string) *facts { return factsOf(reading{host.ReadConfig{FS: fsys.System(root)}}) }
