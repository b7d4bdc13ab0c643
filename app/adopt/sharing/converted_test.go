package sharing

import (
	"os"
	"strings"
	"testing"

	"gyrum.ai/app/discover"
	"gyrum.ai/app/discover/role"
	"gyrum.ai/engine/catalog"
)

func TestConvertedHostsShareARoleOnlyIfEachGetsItsOwnContent(t *testing.T) {
	long := strings.Repeat("# a line that makes this a source file\n", 100)
	for _, c := range []struct {
		contents []string
		shared   bool
	}{
		{[]string{"port 80\n", "port 80\n"}, true},
		{[]string{"port 80\nname a\n", "port 81\nname a\n", "port 82\nname 10.0.0.1\n", "port 80\nname a\n"}, true},
		{[]string{long + "port 80\n", long + "port 81\n", long + "port 82\n"}, true},
		{[]string{"port 80\n", "port 80\ntls on\n"}, false},
		{[]string{"port 80\n", "port http\n"}, true},
		{[]string{long + "{{ a }} 80\n", long + "{{ a }} 81\n"}, false},
		{[]string{"${host:name} 80\n", "${host:name} 81\n"}, false},
	} {
		f := newFixture(t)
		dir := f.dir
		root, err := os.OpenRoot(dir)
		if err != nil {
			t.Fatal(err)
		}
		defer root.Close()
		hosts := []string{"a", "b", "c", "d"}[:len(c.contents)]
		for i, host := range hosts {
			r := &discover.Role{Name: strings.TrimSuffix("web-"+host, "-a"), Description: "From the Ansible role web, with the values of " + host + "."}
			x := discover.NewResource("file", "path", "/etc/web.conf")
			r.SetPublicContent(&x, []byte(c.contents[i]))
			r.Resources = append(r.Resources, x)
			f.must(discover.Write(root, r))
			f.must(role.AddRoles(root, host, []string{r.Name}))

			converted := f.host(host, r.Name)
			converted.IsConverted = true
			offer, err := converted.Similar()
			f.must(err)
			f.must(offer.Write())
			if isShared := len(offer.Merges) > 0; isShared != (c.shared && i > 0) {
				t.Fatalf("%.40q, host %s: shared %v, %v", c.contents, host, isShared, offer.Apart)
			}
		}
		opened, err := catalog.Open(dir)
		if err != nil {
			t.Fatal(err)
		}
		defer opened.Close()
		for i, host := range hosts {
			p, findings := opened.Host(host)
			if p == nil {
				t.Fatal(findings)
			}
			if got, err := p.Resources[0].Content.Open(); err != nil || string(got) != c.contents[i] {
				t.Errorf("host %s has %q, %v", host, got, err)
			}
		}
	}
}
