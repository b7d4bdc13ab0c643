package secrets

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"filippo.io/age"
	"filippo.io/age/agessh"
	"golang.org/x/crypto/ssh"
)

// Identity is the content of a private key file.
type Identity struct {
	// Public is the public half of its first key.
	Public string
	keys   []age.Identity
}

// PinnedNote tells the first person that their key was added.
const PinnedNote = "added your key to the file " + RecipientsFile + "; commit it, and add a line for each colleague"

// As returns the line of the recipients file for the user who has the key.
func (id *Identity) As(user string) Recipient {
	return Recipient{Kind: Person, Name: cmp.Or(strings.Join(strings.Fields(user), "-"), "admin"), Key: id.Public}
}

// ReadIdentity reads an age key or an SSH key. passphrase is called when an encrypted SSH key is first needed.
func ReadIdentity(file string, passphrase func() ([]byte, error)) (*Identity, error) {
	raw, err := os.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("%w; name your age or SSH key with --identity, or create one with gyrum secret key FILE", err)
	}
	if id := parseAge(raw); id != nil {
		return id, nil
	}
	var key age.Identity
	var public ssh.PublicKey
	signer, err := ssh.ParsePrivateKey(raw)
	if locked, is := errors.AsType[*ssh.PassphraseMissingError](err); is && locked.PublicKey != nil {
		public = locked.PublicKey
		key, err = agessh.NewEncryptedSSHIdentity(public, raw, passphrase)
	} else if err == nil {
		public = signer.PublicKey()
		key, err = agessh.ParseIdentity(raw)
	}
	if err != nil {
		return nil, fmt.Errorf("%s is not a private age, Ed25519 or RSA key (agents and security keys cannot decrypt); name one with --identity", file)
	}
	return &Identity{strings.TrimSpace(string(ssh.MarshalAuthorizedKey(public))), []age.Identity{key}}, nil
}

// parseAge returns nil unless raw is an age key file with an X25519 key.
func parseAge(raw []byte) *Identity {
	keys, _ := age.ParseIdentities(bytes.NewReader(raw)) // the error may quote a key
	for _, key := range keys {
		if x, is := key.(*age.X25519Identity); is {
			return &Identity{x.Recipient().String(), keys}
		}
	}
	return nil
}

// EnsureKey returns the public key of an age key file, which it creates if there is none. It adds the private key extra, unless that is empty.
func EnsureKey(file, extra string) (public string, err error) {
	raw, err := os.ReadFile(file)
	text := string(raw)
	if errors.Is(err, fs.ErrNotExist) {
		var key *age.X25519Identity
		//lint:ignore SA1019 recipients are SSH and X25519 keys, and age does not mix hybrid ones in
		if key, err = age.GenerateX25519Identity(); err == nil {
			text = fmt.Sprintf("# public key: %s\n%s\n", key.Recipient(), key)
		}
	}
	if err != nil {
		return "", err
	}
	if !strings.Contains(text, extra) {
		text = strings.TrimRight(text, "\n") + "\n" + extra + "\n"
	}
	id := parseAge([]byte(text))
	if id == nil {
		return "", fmt.Errorf("%s is not an X25519 age key; move it away to get a new one", file)
	}
	if text == string(raw) {
		return id.Public, nil
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return "", err
	}
	root, err := os.OpenRoot(filepath.Dir(file))
	if err != nil {
		return "", err
	}
	defer root.Close()
	return id.Public, replace(root, filepath.Base(file), []byte(text), 0o600)
}
