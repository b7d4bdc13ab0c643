package postgres

import (
	"strings"
	"testing"
)

func FuzzFindPassword(f *testing.F) {
	f.Add(`a:b\c`)
	f.Fuzz(func(t *testing.T, password string) {
		if strings.ContainsAny(password, "\r\n") {
			return
		}
		escaped := strings.NewReplacer(`\`, `\\`, ":", `\:`).Replace(password)
		text := "# comment\nremote:*:*:*:no\n*:5433:*:*:no\n*:*:*:app:no\nlocalhost:5432:*:postgres:" + escaped + "\n*:*:*:*:no\n"
		if got := findPassword(text, 5432, "shop"); got != password {
			t.Errorf("found %q in %q", got, text)
		}
	})
}

func FuzzSCRAMChallenge(f *testing.F) {
	f.Add("x,s=c2FsdA==,i=1")
	f.Add("x,s=c2FsdA==,i=99999999999")
	f.Fuzz(func(t *testing.T, rest string) {
		l := scramLogin{secret: "the password", nonce: "n"}
		reply, err := l.prove("r=n" + rest)
		if (err == nil) == (reply == nil) {
			t.Errorf("the reply is %q, and the error %v", reply, err)
		}
	})
}
