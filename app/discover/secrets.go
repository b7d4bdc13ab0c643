package discover

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/app/discover/passwords"
	"gyrum.ai/app/discover/role"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/passwd"
	"gyrum.ai/internal/system/secret"
	"gyrum.ai/internal/util/lazy"
)

// SecretsDir is where values are stored that must not be in a catalog.
const SecretsDir = "/etc/gyrum/secrets"

// HasSecret reports whether a text seems to have a secret.
func HasSecret(raw []byte) bool {
	return passwords.Read(passwords.File{Content: string(raw)}).HasSecret()
}

// password is one secret of the host, wherever its value stands.
type password struct {
	value string
	// name is that of its placeholder. ref is set if the catalog has the secret already.
	name string
	ref  role.SecretRef
	// servers are the roles whose accounts or packaged services ask for it, and users those that refer to it.
	servers, users []*Role
	// isDoubtful is set if it only may be a secret.
	isDoubtful bool
}

// vault has the passwords of a host by their values.
type vault struct {
	p       *proposal
	byValue map[string]*password
	// names are those that it has given out.
	names map[string]bool
}

// newVault returns a vault with the passwords that the catalog has for the host.
func (p *proposal) newVault() *vault {
	v := &vault{p: p, byValue: map[string]*password{}, names: map[string]bool{}}
	byName := func(a, b drift.SecretRef) int { return strings.Compare(a.String(), b.String()) }
	for _, ref := range slices.SortedFunc(maps.Keys(p.known.Secrets), byName) {
		value := secret.NewValue(p.known.Secrets[ref]).Variable()
		if value != "" && !strings.ContainsAny(value, "\r\n") && v.byValue[value] == nil && p.isPassword(ref, value) {
			name := v.freeName(strings.TrimSuffix(filepath.Base(ref.Name), ".age"), "")
			v.byValue[value] = &password{value: value, name: name, ref: role.SecretRef{Ref: ref.String()}}
		}
	}
	return v
}

// isPassword reports whether a secret of the catalog is more than a whole file that happens to have one line.
func (p *proposal) isPassword(ref drift.SecretRef, value string) bool {
	for _, res := range p.known.Resources {
		for field, used := range res.Secrets {
			isOneValue := func() bool {
				places := passwords.Read(passwords.File{Path: res.Text("path"), Content: value, IsPrivate: true}).Places()
				return len(places) == 1 && places[0].Value == value
			}
			if used == ref && (field != "content" || isOneValue()) {
				return true
			}
		}
	}
	return false
}

// add returns the password with a value. A new one is named after the hint.
func (v *vault) add(value, hint string) *password {
	if v.byValue[value] == nil {
		v.byValue[value] = &password{value: value, name: v.freeName(hint, value)}
	}
	return v.byValue[value]
}

var notInPlaceholders = lazy.Regexp(`[^a-z0-9]+`)

// freeName returns a name for a placeholder and its secret that no other value has. value is empty if the secret is stored already.
func (v *vault) freeName(hint, value string) string {
	stem := strings.Trim(notInPlaceholders().ReplaceAllString(strings.ToLower(hint), "-"), "-")
	if stem == "" || stem[0] <= '9' {
		stem = strings.TrimSuffix("secret-"+stem, "-")
	}
	stem = withKind(stem[:min(len(stem), 80)], value)
	for n := 1; ; n++ {
		name := stem
		if n > 1 {
			name = fmt.Sprint(stem, "-", n)
		}
		if !v.names[name] && v.isFree(name, value) {
			v.names[name] = true
			return name
		}
	}
}

func (v *vault) isFree(name, value string) bool {
	path := SecretsDir + "/" + name
	stored, err := os.ReadFile(v.p.m.host.path(path))
	if value != "" && err == nil && string(stored) != value {
		return false
	}
	return !slices.ContainsFunc(v.p.sortedRoles(), func(r *Role) bool { return r.Secrets[path] != nil })
}

// withKind adds to the name of a secret that it is a hash, so that nobody stores a password in its place.
func withKind(name, value string) string {
	if passwd.HashMethod(value) == "" || strings.Contains(name, "hash") {
		return name
	}
	return name + "-hash"
}

func (v *vault) sorted() []*password {
	return slices.SortedFunc(maps.Values(v.byValue), func(a, b *password) int { return strings.Compare(a.name, b.name) })
}

// use returns the reference with which a role gets a password. Each role that uses a new one has its value, because not all may be written.
func (pw *password) use(r *Role) role.SecretRef {
	pw.users = append(pw.users, r)
	if pw.ref.Ref != "" {
		return pw.ref
	}
	return r.keepSecret(SecretsDir+"/"+pw.name, []byte(pw.value))
}

// orderRoles lets a role follow the servers of its passwords, so that its services restart when the new password works.
func (v *vault) orderRoles() {
	for _, pw := range v.sorted() {
		for _, r := range pw.users {
			if !slices.Contains(pw.servers, r) {
				r.after = append(r.after, pw.servers...)
			}
		}
	}
}

// secret keeps a value that is no password for the host, and returns the reference to it.
func (r *Role) secret(name string, value []byte) role.SecretRef {
	name = withKind(r.prefixed(name), string(value))
	path := SecretsDir + "/" + name
	for i := 2; r.Secrets[path] != nil; i++ {
		path = fmt.Sprintf("%s/%s-%d", SecretsDir, name, i)
	}
	return r.keepSecret(path, value)
}

// keepFile keeps the text of a file for the host, under a name that no password has, and returns the
// reference to it.
func (v *vault) keepFile(r *Role, path string, text []byte) role.SecretRef {
	stem := withKind(secretName(r.prefixed(filepath.Base(path))), string(text))
	stem = stem[:min(len(stem), maxFileSecretName)]
	name := stem
	for n := 2; v.names[name] || !v.isFree(name, string(text)); n++ {
		name = fmt.Sprint(stem, "-", n)
	}
	v.names[name] = true
	return r.keepSecret(SecretsDir+"/"+name, text)
}

// maxFileSecretName leaves room for a number and an extension in the name of a file.
const maxFileSecretName = 200

// prefixed returns a name that begins with that of the role.
func (r *Role) prefixed(name string) string {
	if strings.HasPrefix(name, r.Name) {
		return name
	}
	return r.Name + "-" + strings.TrimPrefix(name, ".")
}

func (r *Role) keepSecret(path string, value []byte) role.SecretRef {
	if r.Secrets == nil {
		r.Secrets = map[string][]byte{}
	}
	r.Secrets[path] = slices.Concat([]byte{}, value)
	return role.SecretRef{Ref: "file:" + path}
}

var notInSecretNames = lazy.Regexp(`[^A-Za-z0-9._-]+`)

// secretName returns a name that any provider accepts.
func secretName(name string) string { return notInSecretNames().ReplaceAllString(name, "-") }

// MoveSecrets changes the references to the role's secrets. to returns the new reference for a secret's name and value.
func (r *Role) MoveSecrets(to func(name string, value []byte) string) {
	moved := map[role.SecretRef]role.SecretRef{}
	for _, path := range slices.Sorted(maps.Keys(r.Secrets)) {
		moved[role.SecretRef{Ref: "file:" + path}] = role.SecretRef{Ref: to(secretName(filepath.Base(path)), r.Secrets[path])}
	}
	for _, x := range r.Resources {
		for i, f := range x.Given {
			x.Given[i].Value = withMoved(f.Value, moved)
		}
	}
	for _, v := range r.revealed {
		withMoved(v.resource.Value("secrets"), moved)
	}
	r.Secrets = nil
}

// withMoved returns the value of a field with the new references. Converters outside this package write a reference as a map.
func withMoved(value any, moved map[role.SecretRef]role.SecretRef) any {
	switch v := value.(type) {
	case role.SecretRef:
		return cmp.Or(moved[v], v)
	case map[string]string:
		if ref, ok := moved[role.SecretRef{Ref: v["secret_ref"]}]; ok {
			return ref
		}
	case map[string]any:
		for name, inner := range v {
			v[name] = withMoved(inner, moved)
		}
	}
	return value
}

// StoreSecrets writes the secrets of a role to where its manifest refers to. Only root can read them. A file with another content is
// not overwritten.
func StoreSecrets(h Host, r *Role) error {
	for _, name := range slices.Sorted(maps.Keys(r.Secrets)) {
		at := h.path(name)
		if err := os.MkdirAll(filepath.Dir(at), 0o700); err != nil {
			return err
		}
		f, err := os.OpenFile(at, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o400)
		if errors.Is(err, fs.ErrExist) {
			if known, err := os.ReadFile(at); err != nil || !bytes.Equal(known, r.Secrets[name]) {
				return fmt.Errorf("%s exists and has another value; move it away, or delete it if nothing uses it", name)
			}
			continue
		}
		if err != nil {
			return err
		}
		_, err = f.Write(r.Secrets[name])
		if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
			return errors.Join(err, os.Remove(at))
		}
	}
	return nil
}
