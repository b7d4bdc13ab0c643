package dpkg

import (
	"strings"
	"testing"
)

const (
	policyOfLists = `Package files:
 100 /var/lib/dpkg/status
     release a=now
 500 http://m/s stable-security/main i386 Packages
     release v=12,o=Debian,a=stable-security,l=Debian-Security,c=main
     origin m
 500 http://security/d stable/main i386 Packages
     release o=Security,a=stable,l=Insecurity,c=main
`
	policyOfPackage = `libc6:i386:
  Installed: 1
  Candidate: 3
  Version table:
     4 -1
       1001 http://security/d stable/main i386 Packages
     3 500 (phased 10%)
        500 http://security/d stable/main i386 Packages
     2 500
        500 http://m/s stable-security/main i386 Packages
 *** 1 100
        100 /var/lib/dpkg/status
`
)

func TestPolicy(t *testing.T) {
	p, security := parsePolicies(policyOfPackage)["libc6:i386"], parseSecurityLists(policyOfLists)
	if p.candidate != "3" || len(p.offers) != 3 || !p.offers[0].banned || !p.offers[1].phased {
		t.Fatalf("%+v", p)
	}
	for versions, want := range map[[2]string]bool{{"1", "2"}: true, {"1", "3"}: true, {"2", "3"}: false, {"0", "1"}: false} {
		if p.fixes(versions[0], versions[1], security) != want {
			t.Errorf("%v: want security %v", versions, want)
		}
	}
}

func FuzzPolicy(f *testing.F) {
	f.Add(policyOfLists + policyOfPackage)
	f.Fuzz(func(t *testing.T, out string) {
		parseSecurityLists(out)
		for name, p := range parsePolicies(out) {
			if !strings.Contains(out, name) || !strings.Contains(out, p.candidate) {
				t.Errorf("invented %q: %+v", name, p)
			}
		}
	})
}

func FuzzParseVersions(f *testing.F) {
	for _, seed := range []string{"a:i386=1:2~3-4", "a", "a=", "-o=1", "a=1*", "a=1\nPin: x"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, pair string) {
		versions, _ := new(Manager).ParseVersions([]string{pair})
		for name, version := range versions {
			if name+"="+version != pair || version == "" || name[0] == '-' || strings.ContainsAny(pair, " \n*") {
				t.Errorf("accepted %q", pair)
			}
		}
	})
}
