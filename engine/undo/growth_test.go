package undo

import (
	"fmt"
	"path"
	"testing"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/system/fsys"
)

// countingFS counts how often a path is looked up.
type countingFS struct {
	fsys.ReadFS
	lookups *int
}

func (c countingFS) Root() (fsys.ReadDir, error) {
	*c.lookups++
	return c.ReadFS.Root()
}

func TestTheRuleOfTheLastAdministratorGrowsLinearly(t *testing.T) {
	lookups := func(people int) (count int) {
		root := t.TempDir()
		files := map[string]string{"etc/sudoers": "@includedir /etc/sudoers.d\n"}
		var going []*thing
		for i := range people {
			name := fmt.Sprint("person", i)
			files["etc/passwd"] += fmt.Sprintf("%s:x:%d:100::/home/%[1]s:/bin/sh\n", name, 1000+i)
			files["etc/sudoers.d/"+name] = name + " ALL=(ALL) NOPASSWD: ALL\n"
			files["home/"+name+"/.ssh/authorized_keys"] = keyLine(name)
			for _, file := range []string{"/etc/sudoers.d/" + name, "/srv/" + name + ".conf"} {
				resource := fmt.Sprintf(`{"type":"file","id":"file:%s","path":%[1]q,"state":"present"}`, file)
				going = append(going, createdThing(resource))
			}
		}
		for file, content := range files {
			if err := write(path.Join(root, file), []byte(content)); err != nil {
				t.Fatal(err)
			}
		}

		f := factsOf(reading{host.ReadConfig{FS: countingFS{fsys.System(root), &count}}})
		if needed := f.logins().lastWayIn(going, nil, true); !needed[going[0]] || needed[going[1]] {
			t.Fatalf("the sudo rule stays: %t, and the other file: %t", needed[going[0]], needed[going[1]])
		}
		return count
	}

	if few, many := lookups(10), lookups(40); few == 0 || many > 5*few {
		t.Errorf("10 people take %d lookups, and 40 take %d", few, many)
	}
}
