package discover

import "testing"

// Adopt does not declare a standard directory, so a rebuild fails below one that a new host lacks.
func TestOnlyDirectoriesOfEveryDebianAreStandard(t *testing.T) {
	for dir, want := range map[string]bool{
		"/": true, "/srv": true, "/var/spool": true, "/usr/local/bin": true, "/etc/systemd/system": true,
		"/srv/spool": false, "/srv/log": false, "/opt/lib": false, "/home/cache": false, "/var/local/bin": false,
	} {
		if standard().MatchString(dir) != want {
			t.Errorf("%s: want %v", dir, want)
		}
	}
}
