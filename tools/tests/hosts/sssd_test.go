package hosts

import (
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

func TestAnOfflineSSSDIsNotAnAbsentUser(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := bootInstalled(t, "sssd-ldap sssd-dbus libnss-sss")
	m.Write("/etc/sssd/sssd.conf", "[sssd]\nservices = nss, ifp\ndomains = test\n[domain/test]\nid_provider = ldap\nldap_uri = ldap://127.0.0.1:1\nldap_search_base = dc=test\n")
	m.Shell("chmod 600 /etc/sssd/sssd.conf; systemctl restart sssd; grep -q '^passwd.*sss' /etc/nsswitch.conf")
	for _, state := range []string{"absent", "present"} {
		m.resources("- {type: user, name: ann, state: " + state + "}")
		if o := m.check(); o.code != 1 || !strings.Contains(o.String(), "offline") {
			t.Errorf("%s: %s", state, o)
		}
		m.apply()
		m.Shell("test -z \"$(grep ^ann: /etc/passwd)\"")
	}
	m.Shell("sed -i 's/, ifp//' /etc/sssd/sssd.conf; systemctl mask --now sssd-ifp; systemctl restart sssd")
	m.resources(`
		- {type: user, name: ann, state: absent}
		- {type: group, name: crew, state: absent}
		- {type: membership, user: daemon, group: adm, state: absent}
		- {type: user, name: bin}
	`)
	m.warns(map[string]string{"user:ann": "account-unverified", "group:crew": "account-unverified", "membership:daemon#adm": "account-unverified"})
}
