package services

import "testing"

func TestEachRowHasAUnitOrAReason(t *testing.T) {
	for _, row := range All() {
		hasUnit := row.Unit != ""
		if hasUnit == (row.WhyNoUnit != "") {
			t.Errorf("%s must have either the unit that loads its files, or the reason why none must", row.Name)
		}
		if hasUnit && (row.Load == AtEachUse || len(row.Main) == 0) {
			t.Errorf("without Load and Main, no change is due for %s", row.Unit)
		}
	}
}

func TestAppArmorLoadsOnlyWhatItsProfilesInclude(t *testing.T) {
	const dir = "/etc/apparmor.d/"
	files := hostWith(t, map[string]string{
		dir + "usr.sbin.named": "#include <tunables/global>\nprofile named /usr/sbin/named {\n" +
			"  /etc/hosts r,\n  owner /etc/bind/rndc.key r,\n  #include <local/usr.sbin.named>\n}\n",
		dir + "usr.sbin.unbound":   "profile unbound {\n  include if exists <local/usr.sbin.unbound>\n}\n",
		dir + "tunables/global":    "include <tunables/home.d>\n",
		dir + "local/not.yet.here": "/srv/** r,\n",
	})

	config := Readers(dir + "local")[0].Configuration(files)
	for file, want := range map[string]bool{
		dir + "new.profile":                   true,
		dir + "local/usr.sbin.named":          true,
		dir + "local/usr.sbin.unbound":        true,
		dir + "tunables/home.d/site":          true,
		dir + "force-complain/usr.sbin.named": true,
		dir + "local/not.yet.here":            false,
		dir + "disable/usr.sbin.named":        false,
		"/etc/hosts":                          false,
		"/etc/bind/rndc.key":                  false,
	} {
		if config.Loads(file) != want || config.Mentions(file) != want {
			t.Errorf("%s: loaded is %v, and mentioned is %v", file, config.Loads(file), config.Mentions(file))
		}
	}
}
