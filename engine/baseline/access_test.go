package baseline

import "testing"

func TestOnlyAnAccountsPasswordIsAccess(t *testing.T) {
	for declared, want := range map[string]Access{
		`{"type":"mysql_user","name":"a","host":"%"}`:          DatabaseAccount,
		`{"type":"postgres_role","name":"a"}`:                  DatabaseAccount,
		`{"type":"debconf","package":"a","question":"a/word"}`: NoAccess,
	} {
		r := ResourceOf([]byte(declared))
		if got := AccessOf(&r); got != want {
			t.Errorf("%s has the access %d, want %d", declared, got, want)
		}
	}
}
