package discover

import (
	"fmt"
	"strings"
	"testing"
)

func TestMountsComeFromFstab(t *testing.T) {
	m, err := Read(t.Context(), machine(t, map[string]string{"/etc/fstab": `UUID=1 / ext4 errors=remount-ro 0 1
/swapfile none swap sw 0 0
UUID=2 /srv/my\040data/ xfs noatime,nofail 0 2
//nas/a /mnt/a cifs user=a,password=hunter2 0 0
tmpfs /tmp tmpfs defaults
`}))
	if err != nil {
		t.Fatal(err)
	}
	var ids []string
	s := adoptAll(t, m, Declared{Has: func(id string) bool { return id == "mount:/tmp" }})
	text := fmt.Sprint(s.Omitted)
	for _, r := range s.Roles {
		text += string(r.YAML())
		for _, x := range r.Resources {
			if x.Type == "mount" {
				ids = append(ids, x.ID()+" "+x.Text("device")+" "+x.Text("options"))
			}
		}
	}
	if got := strings.Join(ids, "; "); got != "mount:/srv/my data UUID=2 noatime,nofail" || strings.Contains(text, "hunter2") || !strings.Contains(text, "mount:/mnt/a unsupported") {
		t.Errorf("got %s in\n%s", got, text)
	}
	if roles, err := adoptSome(t, m, []string{"mount:/tmp/"}, "", Declared{}); err != nil || roles[0].Resources[0].ID() != "mount:/tmp" {
		t.Errorf("one mount: %v, %v", roles, err)
	}
	if _, err := adoptSome(t, m, []string{"mount:/nowhere"}, "", Declared{}); err == nil {
		t.Error("a path without an entry was adopted")
	}
}
