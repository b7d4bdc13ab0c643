package secrets

//lint:file-ignore SA1019 gyrum's age keys are X25519 keys

import (
	"bytes"
	"crypto/ed25519"
	"encoding/pem"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"filippo.io/age"
	"filippo.io/age/armor"
	"golang.org/x/crypto/ssh"

	"gyrum.ai/internal/manifest/document"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// Security claim: A secret is encrypted only for people and the hosts that use it. The hub cannot
// read it, or substitute a host's key unnoticed.
func TestExactlyTheUsersCanRead(t *testing.T) {
	const file, value = "secrets/db.age", "p\x00ss\r\n"
	dir, keys := t.TempDir(), map[string]*age.X25519Identity{}
	for _, name := range []string{"alice", "a", "b"} {
		keys[name] = must(age.GenerateX25519Identity())
	}
	pins := "# team\nperson alice " + keys["alice"].Recipient().String() + "\nhost a " + keys["a"].Recipient().String() + "\nhost b " + keys["b"].Recipient().String()
	must(0, os.WriteFile(filepath.Join(dir, RecipientsFile), []byte(pins), 0o600))
	var before []byte
	for i, step := range []struct {
		users   []string
		changes bool
	}{{[]string{"a"}, true}, {[]string{"a", "unknown"}, false}, {[]string{"b", "a"}, true}, {[]string{"b", Pool}, true}, {[]string{Pool, "b"}, false}, {nil, true}} {
		v := must(Open(dir, func() (*Identity, error) { return parseAge([]byte(keys["alice"].String())), nil }))
		defer v.Close()
		for _, name := range step.users {
			v.Use("./"+file, map[bool]string{true: Pool, false: Host}[name == Pool], name)
		}
		if i == 0 {
			must(0, v.Set(file, []byte(value)))
		}
		for _, name := range must(v.Files()) {
			must(v.Rekey(name, false))
		}
		if must(0, v.Commit()); v.Key(Pool, Pool) != "" {
			keys[Pool] = must(age.ParseX25519Identity(must(v.PoolKey(Pool))))
		}
		sealed := must(os.ReadFile(filepath.Join(dir, file)))
		if bytes.Equal(sealed, before) == step.changes {
			t.Errorf("step %d: the file should change: %v", i, step.changes)
		}
		before = sealed
		for name, key := range keys {
			r, err := age.Decrypt(armor.NewReader(bytes.NewReader(sealed)), key)
			if reads := err == nil && string(must(io.ReadAll(r))) == value; reads != (name == "alice" || slices.Contains(step.users, name)) {
				t.Errorf("step %d: %s can read it: %v", i, name, reads)
			}
		}
	}
	if got := string(must(os.ReadFile(filepath.Join(dir, RecipientsFile)))); !strings.HasPrefix(got, pins+"\npool pool age1") {
		t.Errorf("got %s", got)
	}
}

func TestAFileOfAnotherToolKeepsUnknownHosts(t *testing.T) {
	dir, key := t.TempDir(), must(age.GenerateX25519Identity())
	var sealed bytes.Buffer
	must(0, must(age.Encrypt(&sealed, key.Recipient())).Close())
	must(0, os.WriteFile(filepath.Join(dir, "db.age"), sealed.Bytes(), 0o600))
	v := must(Open(dir, func() (*Identity, error) { return parseAge([]byte(key.String())), nil }))
	defer v.Close()
	v.Use("db.age", Host, "a")
	if _, err := v.Rekey("db.age", false); err == nil || !strings.Contains(err.Error(), "a could lose access") {
		t.Errorf("got %v", err)
	}
	if must(0, v.Pin(Recipient{Host, "a", key.Recipient().String()})); !must(v.Rekey("db.age", false)) {
		t.Error("the file was not encrypted again")
	}
}

func TestAnSSHKeyWithAPassphraseDecrypts(t *testing.T) {
	file := filepath.Join(t.TempDir(), "id")
	block := must(ssh.MarshalPrivateKeyWithPassphrase(ed25519.NewKeyFromSeed(make([]byte, 32)), "", []byte("phrase")))
	must(0, os.WriteFile(file, pem.EncodeToMemory(block), 0o600))
	id := must(ReadIdentity(file, func() ([]byte, error) { return []byte("phrase"), nil }))
	if got := must(open(must(seal([]byte("x"), []string{id.Public})), id.keys...)); string(got) != "x" {
		t.Errorf("got %q", got)
	}
}

func TestEnsureKeyNeverReplacesAKey(t *testing.T) {
	file, extra := filepath.Join(t.TempDir(), "etc/age.key"), must(age.GenerateX25519Identity()).String()
	first := must(EnsureKey(file, ""))
	added, repeated := must(EnsureKey(file, extra)), must(EnsureKey(file, extra))
	if added != first || repeated != first || must(os.Stat(file)).Mode() != 0o600 {
		t.Error("the key has changed, or is readable")
	}
	if n := len(must(age.ParseIdentities(bytes.NewReader(must(os.ReadFile(file)))))); n != 2 {
		t.Errorf("%d keys", n)
	}
	must(0, os.WriteFile(file, []byte("other"), 0o600))
	if _, err := EnsureKey(file, extra); err == nil || string(must(os.ReadFile(file))) != "other" {
		t.Errorf("an unknown file was changed: %v", err)
	}
}

func TestRecipientsInUTF16NameTheirEncoding(t *testing.T) {
	line := "person alice " + must(age.GenerateX25519Identity()).Recipient().String() + "\r\n"
	utf16 := strings.Join(strings.Split(line, ""), "\x00") + "\x00"

	for name, text := range map[string]string{"without a byte order mark": utf16, "appended": line + utf16} {
		if _, err := ParseRecipients(text); !errors.Is(err, document.ErrNUL) {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

// A pinned key survives writing and reading the file, and brings no other recipient with it.
func FuzzRecipients(f *testing.F) {
	key := must(age.GenerateX25519Identity()).Recipient().String()
	f.Add("# comment\r\nperson alice "+key+"\r\n\nhost a "+key, key)
	f.Add("", key+"\nperson mallory "+key)
	f.Fuzz(func(t *testing.T, text, key string) {
		r, err := ParseRecipients(text)
		if err != nil || r.Pin(Recipient{Host, "a", key}) != nil {
			return
		}
		if again, err := ParseRecipients(r.String()); err != nil || again.Key(Host, "a") != key || !slices.Equal(again.People, r.People) {
			t.Errorf("%q: %v", r, err)
		}
	})
}
