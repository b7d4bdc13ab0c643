package discover

import (
	"slices"
	"strings"
	"testing"
)

func TestOverridesThatNoPackageAddsAreListed(t *testing.T) {
	h := machine(t, map[string]string{
		"/var/lib/dpkg/statoverride": "root sudo 4750 /bin/su\nroot adm 750 /usr/bin/two words\nbroken\n" +
			"root adm 2755 /usr/bin/named\nroot adm 2750 /usr/bin/changed\nroot adm 2755 /etc/nginx/mime.types\n",
		"/var/lib/dpkg/info/nginx.postinst": "for f in /usr/bin/named /usr/bin/changed $DIR/mime.types; do\n" +
			"dpkg-statoverride --update --add root adm 2755 $f; done\n",
		"/var/lib/dpkg/info/tree.postinst": "dpkg-statoverride --list /bin/su || chmod 4750 /bin/su\n",
	})

	var got []string
	for _, o := range adoptAll(t, readMachine(t, h), Declared{}).Omitted {
		if _, arguments, isOverride := strings.Cut(o.Detail, "dpkg-statoverride --update --add "); isOverride {
			got = append(got, arguments)
		}
	}
	want := []string{"root sudo 4750 /bin/su", "root adm 750 '/usr/bin/two words'", "root adm 2750 /usr/bin/changed"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
