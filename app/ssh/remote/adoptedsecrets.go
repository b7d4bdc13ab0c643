package remote

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"filippo.io/age"

	"gyrum.ai/app/author/secrets"
	"gyrum.ai/app/discover"
)

// secretsDir is the only place in the catalog to which an adopted host can add secrets.
func (q *Request) secretsDir() string { return secrets.Dir + "/" + q.Host }

func (q *Request) isNewSecret(name string) bool {
	return path.Dir(name) == q.secretsDir() && !slices.ContainsFunc(q.TakenSecrets, func(taken string) bool { return strings.EqualFold(taken, name) })
}

// TakeSecretName returns the first numbered file for a secret that is free, or that mayShare allows.
func (q *Request) TakeSecretName(base string, mayShare func(name string) bool) string {
	name := q.secretsDir() + "/" + base + ".age"
	for n := 2; !q.isNewSecret(name) && !mayShare(name); n++ {
		name = fmt.Sprintf("%s/%s-%d.age", q.secretsDir(), base, n)
	}
	q.TakenSecrets = append(q.TakenSecrets, name)
	return name
}

// MoveSecrets makes an adopted role refer to new files in the catalog, and returns their names. It returns none unless the controller
// asked for the secrets.
func (q *Request) MoveSecrets(r *discover.Role) (names []string) {
	if q.SecretsTo == "" {
		return nil
	}
	if q.Secrets == nil {
		q.Secrets = map[string][]byte{}
	}
	r.MoveSecrets(func(base string, value []byte) string {
		name := q.TakeSecretName(base, func(name string) bool { // another role may have the same password
			return slices.Contains(q.moved, name) && len(value) > 0 && bytes.Equal(q.Secrets[name], value)
		})
		names = append(names, name)
		q.Secrets[name] = value
		q.moved = append(q.moved, name)
		return "age:" + name
	})
	return names
}

// Seal encrypts a secret for the controller's login. SSH encrypts the reply, but sudo may log it.
func (q *Request) Seal(value []byte) ([]byte, error) {
	if q.SecretsTo == "" {
		return nil, errors.New("you have no key for its new secret (--identity), or the file recipients lacks it")
	}
	//lint:ignore SA1019 the protocol between controller and host has X25519 keys
	to, err := age.ParseX25519Recipient(q.SecretsTo)
	if err != nil {
		return nil, err
	}

	var sealed bytes.Buffer
	w, err := age.Encrypt(&sealed, to)
	if err != nil {
		return nil, err
	}
	_, err = w.Write(value)
	err = errors.Join(err, w.Close())
	return sealed.Bytes(), err
}

// WriteSecrets seals moved secrets, and writes them into a catalog.
func (q *Request) WriteSecrets(root *os.Root, names []string) error {
	for _, name := range names {
		sealed, err := q.Seal(q.Secrets[name])
		if err = errors.Join(err, root.MkdirAll(q.secretsDir(), 0o700)); err != nil {
			return err
		}
		if err := root.WriteFile(name, sealed, 0o600); err != nil {
			return err
		}
	}
	return nil
}

// Receiver is the controller's end for the secrets of one adopted host. Its key exists only in memory.
type Receiver struct {
	key    *age.X25519Identity
	person secrets.Recipient
	// Pinned is set once the user's key was added to the catalog's recipients.
	Pinned bool
}

// AskForSecrets makes an adopt request return its secrets. It returns nil if the user could not decrypt them afterwards: id is nil,
// or the catalog encrypts only for other people.
func AskForSecrets(dir string, q *Request, id *secrets.Identity, user string) (*Receiver, error) {
	v, err := secrets.Open(dir, nil)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	if id == nil || len(v.People) > 0 && !slices.ContainsFunc(v.People, func(p secrets.Recipient) bool { return strings.HasPrefix(p.Key+" ", id.Public+" ") }) {
		return nil, nil
	}
	//lint:ignore SA1019 the protocol between controller and host has X25519 keys
	key, err := age.GenerateX25519Identity()
	if err != nil {
		return nil, err
	}
	q.SecretsTo = key.Recipient().String()
	entries, _ := os.ReadDir(filepath.Join(dir, q.secretsDir())) // it may be missing, and Store never replaces a file
	for _, e := range entries {
		q.TakenSecrets = append(q.TakenSecrets, q.secretsDir()+"/"+e.Name())
	}
	return &Receiver{key: key, person: id.As(user)}, nil
}

// Store encrypts the secrets that a host returned for the catalog's recipients.
func (r *Receiver) Store(dir, host string, sealed map[string][]byte) error {
	if len(sealed) == 0 {
		return nil
	}
	if r == nil {
		return errors.New("the host returned a secret that was not asked for")
	}
	v, err := secrets.Open(dir, nil)
	if err != nil {
		return err
	}
	defer v.Close()
	if r.Pinned = len(v.People) == 0; r.Pinned {
		if err := v.Pin(r.person); err != nil {
			return err
		}
	}
	for _, name := range slices.Sorted(maps.Keys(sealed)) {
		var value []byte
		plain, err := age.Decrypt(bytes.NewReader(sealed[name]), r.key)
		if err == nil {
			value, err = io.ReadAll(plain)
		}
		if err == nil && v.Exists(name) {
			err = os.ErrExist
		}
		if v.Use(name, secrets.Host, host); err == nil {
			err = v.Set(name, value)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return v.Commit()
}
