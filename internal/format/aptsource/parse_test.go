package aptsource

import (
	"fmt"
	"testing"
)

// The formats of sources.list(5). apt tells repositories apart by address and suite, and ignores the scheme and the login.
func TestParse(t *testing.T) {
	for _, c := range []struct{ path, text, want string }{
		{"a.list", "# deb http://h/a x\ndeb  http://h/a/ x main # deb\n\ndeb-src [ arch=amd64 signed-by=/k ] \"https://h/a\" x main\ndebian\n", "[{h/a x } {h/a x /k}]"},
		{"a.list", "deb [signed-by=\"/k\" arch=amd64] file:/srv/a ./", "[{/srv/a ./ /k}]"},
		{"a.sources", "# c\nTypes: deb\nuris: http://h/a\n https://h/b/\nSuites: x y\n# c\nSigned-By:\n BEGIN\n .\n END\n", "[{h/a x BEGIN . END} {h/a y BEGIN . END} {h/b x BEGIN . END} {h/b y BEGIN . END}]"},
		{"a.sources", "URIs: http://h/a\nSuites: x\nEnabled: no\n \n\nURIs: http://h/b\nSuites: x\n", "[{h/b x }]"},
		{"a.sources", "URIs: http://h/a\nSuites: x\nEnabled: False\n\nURIs: http://h/a\nSuites: y\nEnabled: 0\n\nURIs: http://h\nSuites: z\nEnabled: Yes\n", "[{h/ z }]"},
		{"a.list", "deb [signed-by=/k trusted=yes] http://h/a x main\ndeb [ Trusted=yes ] http://h/b x main\ndeb [signed-by=/trusted/k] http://h/c x main", "[{h/a x /k trusted=} {h/b x  Trusted=} {h/c x /trusted/k}]"},
		{"a.list", "deb [inrelease-path=a/b] http://h/a x main", "[{h/a x inrelease-path=}]"},
		{"a.sources", "URIs: http://h/a\nSuites: x\nTrusted: yes\n\nURIs: http://h/b\nSuites: x\nSigned-By: /trusted\n", "[{h/a x trusted=} {h/b x /trusted}]"},
		{"a.list", "deb [signed-by=/k] http://me:secret@h/a \"x\" main", "[{h/a x /k}]"},
	} {
		if got := fmt.Sprint(Parse(c.path, c.text)); got != c.want {
			t.Errorf("%q: %s", c.text, got)
		}
	}
}
