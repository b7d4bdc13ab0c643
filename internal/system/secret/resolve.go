package secret

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path"
	"strings"
	"sync"
	"time"

	"filippo.io/age"
	"filippo.io/age/armor"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/own"
)

// The places of the programs that print secrets, and of the key for age secrets.
const (
	ExecDir      = "/etc/gyrum/secrets.d"
	IdentityPath = "/etc/gyrum/age.key"
)

// Limits of one secret.
const (
	maxValue    = 1 << 20
	ExecTimeout = 30 * time.Second
)

// Run runs a program without arguments and returns what it printed. An error must not contain any of the output.
type Run func(ctx context.Context, program string, timeout time.Duration, limit int64) ([]byte, error)

// Resolver returns the values behind references to secrets. It is safe for concurrent use.
type Resolver struct {
	// Tree is the host's file system.
	Tree files.Tree
	// Owner must own the files of secrets. It is 0, root, on a real host.
	Owner uint32
	// Credentials is systemd's $CREDENTIALS_DIRECTORY, empty if it is not set.
	Credentials string
	// Catalog reads a file of the catalog, by its path relative to the root.
	Catalog func(name string) ([]byte, error)
	// Decrypted has the values of age secrets that need no identity on this host, by their paths in the catalog. A whole
	// reference as the key supplies a secret of any provider.
	Decrypted map[string][]byte
	// Run runs the program of an exec secret.
	Run Run
	// Kept is the beginning of the references to private contents that an undo brings back. They are no secrets, and can be empty.
	Kept string

	mu sync.Mutex
	// results has the output or the error of each program. A program may print a new token each time, but a run must use
	// the same one everywhere. Forget drops the errors: a program that hangs costs its timeout only once until then,
	// however many resources need its value.
	results map[string]result

	openedMu sync.Mutex
	// opened has the result of each decryption. The identity and the file are read each time, so a
	// change to either is seen at once.
	opened map[sealedInput]result
}

// sealedInput has the digests of an identity file and of an encrypted file.
type sealedInput struct{ key, sealed [sha256.Size]byte }

type result struct {
	value Value
	err   error
}

// Forget drops the errors of programs, so that they run again when they are needed. Their output is kept.
func (r *Resolver) Forget() {
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.results, func(_ string, known result) bool { return known.err != nil })
}

// Resolve returns the value behind a reference. Its errors name the reference and never contain a value. Their code
// is secret-unresolved.
func (r *Resolver) Resolve(ctx context.Context, ref drift.SecretRef) (Value, error) {
	v, err := r.resolve(ctx, ref)
	isKept := r.Kept != "" && strings.HasPrefix(ref.String(), r.Kept)
	if err == nil && v.Variable() == "" && !isKept { // such as the output of a program that did not find it
		err = errors.New("its value is empty")
	}
	if err != nil {
		return Value{}, &fault.Error{Code: fault.SecretUnresolved, Text: fmt.Sprintf("secret %s: %v", ref, err)}
	}
	return v, nil
}

func (r *Resolver) resolve(ctx context.Context, ref drift.SecretRef) (Value, error) {
	if raw, ok := r.Decrypted[ref.String()]; ok {
		return NewValue(raw), nil
	}
	switch ref.Provider {
	case "file":
		raw, err := r.Tree.ReadPrivate(ref.Name, files.Private{UID: r.Owner, Deny: 0o077, Limit: maxValue})
		return NewValue(raw), withRemedy(err, "write the value into it; root must own the file, with mode 0400")
	case "credential":
		return r.credential(ref.Name)
	case "age":
		if raw, ok := r.Decrypted[path.Clean(ref.Name)]; ok {
			return NewValue(raw), nil
		}
		return r.age(ref.Name)
	case "exec":
		return r.exec(ctx, ref.Name)
	}
	return Value{}, errors.New("no such provider: use file, credential, age or exec")
}

// withRemedy adds to the error for a missing file what the user should put there.
func withRemedy(err error, remedy string) error {
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w: %s", err, remedy)
	}
	return err
}

// checkPlainName rejects names that could lead out of a folder.
func checkPlainName(name string) error {
	if name == "" || strings.HasPrefix(name, ".") || strings.ContainsAny(name, "/\x00") {
		return errors.New("the name must be a plain file name, without a slash or a leading dot")
	}
	return nil
}

func (r *Resolver) credential(name string) (Value, error) {
	if err := checkPlainName(name); err != nil {
		return Value{}, err
	}
	if r.Credentials == "" {
		return Value{}, errors.New(
			"$CREDENTIALS_DIRECTORY is not set: run gyrum from a unit with LoadCredential=, or use another provider")
	}
	p, err := own.Trust{r.Tree.Self}.Resolve(own.On(r.Tree.FS), path.Join(r.Credentials, name))
	if err != nil {
		return Value{}, fmt.Errorf("$CREDENTIALS_DIRECTORY: %w", err)
	}
	raw, err := r.Tree.Read(p, maxValue)
	return NewValue(raw), withRemedy(err, "name it with LoadCredential= in the unit that runs gyrum")
}

func (r *Resolver) age(name string) (Value, error) {
	key, err := r.Tree.ReadPrivate(IdentityPath, files.Private{UID: r.Owner, Deny: 0o077, Limit: maxValue})
	if err != nil {
		return Value{}, fmt.Errorf("identity: %w",
			withRemedy(err, "create it with gyrum secret key, then run gyrum secret rekey --trust HOST=KEY in the catalog"))
	}
	if r.Catalog == nil {
		return Value{}, errors.New("there is no catalog to read it from")
	}
	sealed, err := r.Catalog(name)
	if err != nil {
		return Value{}, withRemedy(err, "encrypt the value with age into this file of the catalog")
	}

	input := sealedInput{sha256.Sum256(key), sha256.Sum256(sealed)}
	r.openedMu.Lock()
	defer r.openedMu.Unlock()
	if known, ok := r.opened[input]; ok {
		return known.value, known.err
	}

	value, err := decrypt(key, sealed)
	if r.opened == nil {
		r.opened = map[sealedInput]result{}
	}
	r.opened[input] = result{value, err}
	return value, err
}

// decrypt returns the value in an encrypted file. key is the content of the identity file.
func decrypt(key, sealed []byte) (Value, error) {
	identities, err := age.ParseIdentities(bytes.NewReader(key))
	if err != nil {
		// The parser's error is left out, since it may quote a line of the key.
		return Value{}, fmt.Errorf("%s holds no identity that age understands: make one with age-keygen", IdentityPath)
	}

	var in io.Reader = bytes.NewReader(sealed)
	if bytes.HasPrefix(bytes.TrimSpace(sealed), []byte(armor.Header)) {
		in = armor.NewReader(in)
	}
	open, err := age.Decrypt(in, identities...)
	var raw []byte
	if err == nil {
		raw, err = io.ReadAll(io.LimitReader(open, maxValue+1))
	}
	var none *age.NoIdentityMatchError
	switch {
	case errors.As(err, &none):
		return Value{}, fmt.Errorf(
			"it is not encrypted to the identity in %[1]s: encrypt it again, also to the public key that age-keygen -y %[1]s prints",
			IdentityPath)
	case err != nil:
		return Value{}, fmt.Errorf("it cannot be decrypted: %w", err)
	case len(raw) > maxValue:
		return Value{}, fmt.Errorf("it is larger than %d bytes", maxValue)
	}
	return NewValue(raw), nil
}

func (r *Resolver) exec(ctx context.Context, name string) (Value, error) {
	if err := checkPlainName(name); err != nil {
		return Value{}, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if known, ok := r.results[name]; ok {
		return known.value, known.err
	}
	program := path.Join(ExecDir, name)
	if err := r.Tree.CheckPrivate(program, files.Private{UID: r.Owner, Deny: 0o022}); err != nil {
		return Value{}, withRemedy(err, "put a program there that prints the value; root must own it")
	}
	if r.Run == nil {
		return Value{}, errors.New("programs are not run here")
	}
	raw, err := r.Run(ctx, program, ExecTimeout, maxValue)
	now := result{err: err}
	if err == nil {
		now.value = NewValue(raw)
	}
	if r.results == nil {
		r.results = map[string]result{}
	}
	if err == nil || ctx.Err() == nil {
		r.results[name] = now
	}
	return now.value, err
}
