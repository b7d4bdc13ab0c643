package secret

import (
	"crypto/rand"
	"path"

	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/tool"
)

// keyFile is the name of the key in the state folder.
const keyFile = "digest.key"

// LoadKey reads the key of a state folder. ok is false if there is none yet, as before the first apply, or if the
// user may not read it.
func LoadKey(tree files.Tree, stateDir string) (Key, bool, error) {
	p := path.Join(stateDir, keyFile)
	s, err := tree.Stat(p)
	if err != nil && fault.Of(err).Code == fault.PermissionDenied {
		return Key{}, false, nil
	}
	if err != nil || !s.Exists {
		return Key{}, false, err
	}
	if s.Kind != fsys.KindFile || s.UID != 0 && s.UID != tree.Self || s.Mode&0o077 != 0 {
		return Key{}, false, fault.New(fault.UnsafePath,
			"%s is a %s of user %d with mode %04o, and only root may read it: run chown root %s and chmod 0600 %[5]s",
			p, s.Kind, s.UID, s.Mode, tool.ShellQuote(p))
	}
	raw, err := tree.Read(p, keySize)
	switch {
	case err != nil && fault.Of(err).Code == fault.PermissionDenied:
		return Key{}, false, nil
	case err != nil:
		return Key{}, false, err
	case len(raw) != keySize:
		return Key{}, false, fault.New(fault.Invalid,
			"%s is damaged: it has %d bytes instead of %d; remove it, and the next apply makes a new one", p, len(raw), keySize)
	}
	return Key{NewValue(raw)}, true, nil
}

// EnsureKey is LoadKey for an apply: it creates the key if there is none.
func EnsureKey(tree files.WriteTree, stateDir string) (Key, error) {
	key, ok, err := LoadKey(tree.Tree, stateDir)
	if err != nil || ok {
		return key, err
	}
	raw := make([]byte, keySize)
	rand.Read(raw) // never fails (crypto/rand)
	if err := tree.MakeOwn(stateDir); err != nil {
		return Key{}, err
	}
	owner, err := tree.Stat(stateDir)
	if err != nil {
		return Key{}, err
	}
	if err := tree.Replace(path.Join(stateDir, keyFile), raw, files.Owner{Mode: 0o600, UID: tree.Self, GID: owner.GID}); err != nil {
		return Key{}, err
	}
	return Key{NewValue(raw)}, nil
}
