package secrets

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/big"
	"os"
	"path"
	"slices"
	"strings"
	"unicode/utf8"

	"filippo.io/age"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/passwd"
	"gyrum.ai/internal/util/advice"
	"gyrum.ai/internal/util/atomicfile"
	"gyrum.ai/internal/util/lazy"
)

// Dir is where a catalog usually has its secrets. poolDir has the private keys of pools, encrypted for people only.
const (
	Dir     = "secrets"
	poolDir = Dir + "/pool-keys/"
)

// Vault edits the secrets of a catalog. Nothing is written before Commit.
type Vault struct {
	*Recipients
	// Notes tell the user which keys were pinned or created. They hold once Commit has succeeded.
	Notes    []string
	root     *os.Root
	identity func() (*Identity, error)
	// users has the hosts and pools that use each file, without their keys.
	users map[string][]Recipient
	// resources are those of all hosts that have secrets.
	resources []drift.Resource
	pinned    string
	pending   map[string][]byte
}

// Open opens the catalog in dir. identity is called only if something has to be decrypted.
func Open(dir string, identity func() (*Identity, error)) (*Vault, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	v := &Vault{root: root, identity: identity, users: map[string][]Recipient{}, pending: map[string][]byte{}}
	raw, err := root.ReadFile(RecipientsFile)
	if err == nil || errors.Is(err, fs.ErrNotExist) {
		v.Recipients, err = ParseRecipients(string(catalog.UTF8(raw)))
	}
	if err != nil {
		root.Close()
		return nil, err
	}
	v.pinned = v.String()
	return v, nil
}

// Close closes the catalog.
func (v *Vault) Close() error { return v.root.Close() }

// Use records that a host or a pool uses a file. The calls for one of them must be consecutive.
func (v *Vault) Use(file, kind, name string) {
	file, user := path.Clean(file), Recipient{Kind: kind, Name: name}
	if all := v.users[file]; !strings.HasPrefix(file, poolDir) && (len(all) == 0 || all[len(all)-1] != user) {
		v.users[file] = append(all, user)
	}
}

// Users returns the hosts and pools that use a file, sorted by name. Key is empty for those that have none.
func (v *Vault) Users(file string) []Recipient {
	users := slices.SortedFunc(slices.Values(v.users[file]), func(a, b Recipient) int { return strings.Compare(a.Name, b.Name) })
	for i, u := range users {
		users[i].Key = v.Key(u.Kind, u.Name)
	}
	return users
}

// Files returns the secrets that are in use, and those below Dir that gyrum has written.
func (v *Vault) Files() ([]string, error) {
	files := slices.Collect(maps.Keys(v.users))
	err := fs.WalkDir(v.root.FS(), Dir, func(name string, e fs.DirEntry, err error) error {
		if err != nil || !e.Type().IsRegular() {
			return err
		}
		raw, err := v.root.ReadFile(name)
		if audienceIn(raw) != "" {
			files = append(files, name)
		}
		return err
	})
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return distinct(files), err
}

// Exists reports whether the catalog has a file.
func (v *Vault) Exists(file string) bool {
	_, err := v.root.Lstat(file)
	return err == nil
}

// keys returns the keys that should read a file, and the hosts that lack one.
func (v *Vault) keys(file string) (keys, missing []string, err error) {
	if info, err := v.root.Lstat(file); err == nil && !info.Mode().IsRegular() {
		return nil, nil, errors.New("it is not a regular file; refer to the secret by its own path")
	}
	for _, u := range slices.Concat(v.People, v.Users(file)) {
		if u.Key == "" && u.Kind == Pool {
			if _, err := v.PoolKey(u.Name); err != nil {
				return nil, nil, err
			}
			u.Key = v.Key(Pool, u.Name)
		}
		if u.Key == "" {
			missing = append(missing, u.Name)
		} else {
			keys = append(keys, u.Key)
		}
	}
	return keys, missing, nil
}

// Set encrypts a value for all people and for the users of the file whose keys are known.
func (v *Vault) Set(file string, value []byte) error {
	switch {
	case strings.HasPrefix(file, poolDir):
		return errors.New("this directory is for the keys of pools; choose another name")
	case strings.TrimRight(string(value), "\r\n") == "":
		return errors.New("the value is empty")
	case len(value) > MaxValue:
		return fmt.Errorf("the value is larger than %d bytes", MaxValue)
	}
	return v.put(file, value)
}

// CheckHash returns an error if a file has a password hash, and a value is not a hash of that kind. A service would take the value for one,
// and refuse every login. If the file cannot be decrypted, its name decides.
func (v *Vault) CheckHash(file string, value []byte) error {
	if !v.Exists(file) {
		return nil
	}
	old, err := v.Value(file)
	method := passwd.HashMethod(string(old))
	hasHashName := hashName().MatchString(path.Base(file))
	switch {
	case passwd.HashMethod(string(value)) == "" && v.isOnlyForPostgreSQL(file):
		return nil
	case method != "" && !passwd.CanReplaceHash(string(old), string(value)):
		return fmt.Errorf("it is a password hash that begins with %s, and the new value is not a complete hash of that kind", method)
	case method != "", !hasHashName, passwd.HashMethod(string(value)) != "":
		return nil
	case err != nil || !hasSameShape(strings.TrimSpace(string(old)), strings.TrimSpace(string(value))):
		return errors.New("its name says that it is a password hash, and the new value does not look like one of its kind")
	}
	return nil
}

// isOnlyForPostgreSQL reports whether a file is used only as the password of PostgreSQL roles,
// which take a password as well as its verifier.
func (v *Vault) isOnlyForPostgreSQL(file string) bool {
	isUsed := false
	for _, r := range v.resources {
		for _, ref := range r.Secrets {
			if ref.Provider != "age" || path.Clean(ref.Name) != file {
				continue
			}
			if r.Type != "postgres_role" {
				return false
			}
			isUsed = true
		}
	}
	return isUsed
}

// CheckPlaces notes the lines whose placeholders may not hold a new value of a file. Unless
// isAllowed is set, it returns an error instead if the old value can be read, and had no such line.
func (v *Vault) CheckPlaces(file string, value []byte, isAllowed bool) error {
	v.noteAnswers(file)

	decrypt := func(other string) []byte {
		text, _ := v.Value(other) // without the key, only the plan of an apply can warn
		return text
	}
	places := distinct(catalog.UnfitLines(v.resources, file, string(value), decrypt))
	if len(places) == 0 {
		return nil
	}
	problem := "the value has a space, a quote or another special character, which is not escaped in " +
		strings.Join(places, ", ") + "; " + advice.UnescapedSecret

	old, err := v.Value(file)
	if err == nil && !isAllowed && len(catalog.UnfitLines(v.resources, file, string(old), decrypt)) == 0 {
		return errors.New(problem + ". To store it anyway, add --allow-unescaped")
	}
	v.Notes = append(v.Notes, "warning: "+file+": "+problem)
	return nil
}

// noteAnswers notes the debconf resources that a new value of an existing file may not reach.
func (v *Vault) noteAnswers(file string) {
	var ids []string
	for _, r := range v.resources {
		if r.Type == "debconf" && path.Clean(r.Secrets["password"].Name) == file {
			ids = append(ids, r.ID)
		}
	}

	if len(ids) > 0 && v.Exists(file) {
		v.Notes = append(v.Notes, "warning: an installed package does not read "+strings.Join(distinct(ids), ", ")+
			" again, so its service keeps the old password; change that with the service's own tools")
	}
}

var (
	hashName = lazy.Regexp(`[-_.]hash[-_.]`)
	longHex  = lazy.Regexp(`[[:xdigit:]]{32}$`)
)

// hasSameShape compares two hashes that do not name their method.
func hasSameShape(old, value string) bool {
	return len(old) == len(value) && longHex().MatchString(old) == longHex().MatchString(value)
}

// IsWholeFile reports whether a secret is known to be a key or the text of a file, so that no
// password can take its place.
func (v *Vault) IsWholeFile(file string) bool {
	old, err := v.Value(file)
	return err == nil && !v.IsPassword(file, old)
}

// syntax matches what a line of configuration has, unlike a token. Base64 ends in equals signs.
var syntax = lazy.Regexp(`[\s:"'<{]|=[^=]`)

// IsPassword reports whether a value of a secret is one line without a placeholder. In a host's
// directory, where adopt keeps private files, the content of a file must also be a single word.
func (v *Vault) IsPassword(file string, value []byte) bool {
	text := strings.TrimSpace(string(value))
	if !utf8.Valid(value) || strings.ContainsAny(text, "\n\x00") || strings.Contains(text, "${secret:") {
		return false
	}

	isContent := slices.ContainsFunc(v.resources, func(r drift.Resource) bool {
		return path.Clean(r.Secrets["content"].Name) == file
	})
	isOfHost := path.Dir(path.Dir(file)) == Dir
	return !isContent || !isOfHost || !syntax().MatchString(text)
}

func (v *Vault) put(file string, value []byte) error {
	keys, _, err := v.keys(file)
	if err != nil {
		return err
	}
	sealed, err := seal(value, keys)
	if err == nil {
		v.pending[file] = sealed
	}
	return err
}

// Rekey encrypts a file again if its recipients have changed, or with force.
func (v *Vault) Rekey(file string, force bool) (changed bool, err error) {
	if v.pending[file] != nil { // the new key of a pool
		return true, nil
	}
	keys, missing, err := v.keys(file)
	if err != nil {
		return false, err
	}
	sealed, err := v.root.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return false, errors.New("the file does not exist; create it with gyrum secret set or generate")
	}
	switch has := audienceIn(sealed); {
	case err != nil:
		return false, err
	case force:
	case has == audienceOf(keys):
		return false, nil
	case has == "" && len(missing) > 0:
		return false, fmt.Errorf("it was encrypted by another tool, and %s could lose access; pin their keys with --trust, or use --force", strings.Join(missing, ", "))
	}
	value, err := v.decrypt(sealed)
	if err != nil {
		return false, err
	}
	return true, v.put(file, value)
}

func (v *Vault) decrypt(sealed []byte) ([]byte, error) {
	id, err := v.identity()
	if err != nil {
		return nil, err
	}
	return open(sealed, id.keys...)
}

// PoolKey returns the private key that the members of a pool share. It creates one if none is pinned.
func (v *Vault) PoolKey(pool string) (string, error) {
	file := poolDir + pool + ".age"
	if v.Key(Pool, pool) == "" {
		//lint:ignore SA1019 recipients are SSH and X25519 keys, and age does not mix hybrid ones in
		key, err := age.GenerateX25519Identity()
		if err != nil {
			return "", err
		}
		return key.String(), errors.Join(v.Pin(Recipient{Pool, pool, key.Recipient().String()}), v.put(file, []byte(key.String())))
	}
	key, err := v.root.ReadFile(file)
	if err == nil {
		key, err = v.decrypt(key)
	}
	if err != nil {
		return "", fmt.Errorf("%s: %w", file, err)
	}
	if id := parseAge(key); id == nil || id.Public != v.Key(Pool, pool) {
		return "", fmt.Errorf("%s is not the key that %s lists for the pool", file, RecipientsFile)
	}
	return strings.TrimSpace(string(key)), nil
}

// Commit writes what has changed. RecipientsFile comes last, so that it never lists a pool whose key is lost.
func (v *Vault) Commit() error {
	for _, file := range slices.Sorted(maps.Keys(v.pending)) {
		if err := replace(v.root, file, v.pending[file], 0o644); err != nil {
			return err
		}
	}
	if v.String() == v.pinned {
		return nil
	}
	return replace(v.root, RecipientsFile, []byte(v.String()), 0o644)
}

// replace writes a file atomically.
func replace(root *os.Root, name string, content []byte, mode os.FileMode) error {
	if err := root.MkdirAll(path.Dir(name), 0o755); err != nil {
		return err
	}
	return atomicfile.Write(name, content, atomicfile.Options{Root: root, Mode: mode})
}

// Password returns random letters and digits.
func Password(length int) []byte {
	const alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"
	value := make([]byte, length)
	for i := range value {
		n, _ := rand.Int(rand.Reader, big.NewInt(int64(len(alphabet)))) // the reader never fails
		value[i] = alphabet[n.Int64()]
	}
	return value
}
