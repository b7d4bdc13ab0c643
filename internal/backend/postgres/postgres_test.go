package postgres

import (
	"bytes"
	"errors"
	"io"
	"strings"
	"testing"
)

// scripted is a server with fixed replies.
type scripted struct {
	io.Reader
	received bytes.Buffer
}

func (s *scripted) Write(p []byte) (int, error) { return s.received.Write(p) }
func (s *scripted) Close() error                { return nil }

const ready = "Z\x00\x00\x00\x05I"

func TestLogin(t *testing.T) {
	server := &scripted{Reader: strings.NewReader("R\x00\x00\x00\x08\x00\x00\x00\x0a")}
	if _, err := Login(server, "db", false, 0, nil); !errors.Is(err, ErrAuthentication) {
		t.Errorf("a request for a password: %v", err)
	}
	if !strings.Contains(server.received.String(), "default_transaction_read_only\x00true\x00") {
		t.Errorf("the session is not read-only: %q", server.received.String())
	}
	server.Reader = bytes.NewReader(appendMessage(nil, "E", []byte("C57P03\x00Mstarting up\x00\x00")))
	if _, err := Login(server, "db", false, 0, nil); !NotReady(err) {
		t.Errorf("a starting server: %v", err)
	}
}

func TestTheServerReceivesOnlyAVerifier(t *testing.T) {
	server := &scripted{Reader: strings.NewReader(strings.Repeat(ready, 50))}
	c, err := Login(server, "db", true, 0, nil)
	if err == nil {
		err = c.PutRole("app", Attributes{Expires: "never"}, "pencil")
	}
	if sent := server.received.String(); err != nil || strings.Contains(sent, "pencil") || !strings.Contains(sent, scramPrefix) {
		t.Errorf("%v: %q", err, sent)
	}
}

func TestInheritReachesExistingMemberships(t *testing.T) {
	const grant = `GRANT "g" TO "app" WITH INHERIT false GRANTED BY "adm"`
	for role, want := range map[string]bool{
		`{"inherit":true,"grants":[{"role":"g","grantor":"adm","inherit":true}]}`:  true,
		`{"inherit":false,"grants":[{"role":"g","grantor":"adm","inherit":true}]}`: false, // an option that somebody chose
		`{"inherit":true,"grants":[{"role":"g","grantor":"adm","inherit":null}]}`:  false, // version 15
	} {
		row := appendMessage(nil, "D", appendMessage([]byte{0, 1}, "", []byte(role)))
		server := &scripted{Reader: strings.NewReader(ready + string(row) + strings.Repeat(ready, 50))}
		c, err := Login(server, "db", true, 0, nil)
		if err == nil {
			err = c.PutRole("app", Attributes{Expires: "never"}, "")
		}
		if sent := server.received.String(); err != nil || strings.Contains(sent, grant) != want {
			t.Errorf("%s: %v: %q", role, err, sent)
		}
	}
}

func TestPasswords(t *testing.T) {
	good, _ := verifier("pencil", []byte("salt"), 5000)
	other, _ := verifier("other", []byte("salt"), 5000)
	serverKey := strings.LastIndex(good, ":")
	for stored, want := range map[string]bool{
		good: true, other: false, "": false, "pencil": false, good[:serverKey] + other[serverKey:]: false,
		strings.Replace(good, "5000", "2147483647", 1): false,
	} {
		if r := (&Role{Verifier: stored}); r.HasPassword("pencil") != want || r.HasPassword(good) != want {
			t.Errorf("%q: want %t", stored, want)
		}
	}
	for secret, want := range map[string]bool{"a b'ü€": true, good: true, good[:40]: false, "": false, "a\nb": false, "e\u0301": false, "\xff": false,
		"md5" + strings.Repeat("0a", 16): false, "MD5" + strings.Repeat("0A", 16) + " ": false, "md5" + strings.Repeat("0a", 15): true,
		"$y$j9T$salt$" + strings.Repeat("x", 43): false, "$6$a$b": true, `"` + good + `"`: false, strings.ToLower(good): false,
	} {
		if err := CheckPassword(secret); (err == nil) != want {
			t.Errorf("%q: %v", secret, err)
		}
	}
}

func FuzzReplies(f *testing.F) {
	f.Add(ready + string(appendMessage(nil, "D", []byte("\x00\x01\x00\x00\x00\x02{}"))) + ready)
	f.Add(scramPrefix + "1:$:")
	f.Fuzz(func(t *testing.T, replies string) {
		parseVerifier(replies)
		if c, err := Login(&scripted{Reader: strings.NewReader(replies)}, "db", false, 0, nil); err == nil {
			if _, err := c.Role("app"); err == nil && strings.Count(replies, "Z") < 2 {
				t.Error("an incomplete reply counts as an answer")
			}
		}
	})
}
