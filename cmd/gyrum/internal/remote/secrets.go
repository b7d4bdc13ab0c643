package remote

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"slices"

	"filippo.io/age"
	"filippo.io/age/armor"

	"gyrum.ai/engine/drift"
)

// maxSecret is the limit that hosts have for the secrets that they decrypt themselves.
const maxSecret = 1 << 20

// Identities are the operator's age keys. They never leave the controller.
type Identities []age.Identity

// ReadIdentities reads a file that age-keygen wrote.
func ReadIdentities(file string) (Identities, error) {
	raw, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	identities, err := age.ParseIdentities(bytes.NewReader(raw))
	if err != nil { // its text may quote the key
		return nil, fmt.Errorf("%s is not an unencrypted age identity; create one with age-keygen", file)
	}
	return identities, nil
}

// encryptedFiles returns the catalog's files that the resources use as age secrets.
func encryptedFiles(resources []drift.Resource) (names []string) {
	for _, r := range resources {
		for _, ref := range r.Secrets {
			if ref.Provider == "age" {
				names = append(names, path.Clean(ref.Name))
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Decrypt returns the age secrets of some resources, by path. left lists those for other recipients, which the host may be.
func (ids Identities) Decrypt(resources []drift.Resource, files map[string][]byte) (values map[string][]byte, left []string, err error) {
	if len(ids) == 0 {
		return nil, encryptedFiles(resources), nil
	}
	values = map[string][]byte{}
	for _, name := range encryptedFiles(resources) {
		var in io.Reader = bytes.NewReader(files[name])
		if bytes.HasPrefix(bytes.TrimSpace(files[name]), []byte(armor.Header)) {
			in = armor.NewReader(in)
		}
		plain, err := age.Decrypt(in, ids...)
		if err == nil {
			values[name], err = io.ReadAll(io.LimitReader(plain, maxSecret+1))
		}
		switch {
		case errors.As(err, new(*age.NoIdentityMatchError)):
			left = append(left, name)
		case err != nil:
			return nil, nil, fmt.Errorf("cannot decrypt %s: %w", name, err)
		case len(values[name]) > maxSecret:
			return nil, nil, fmt.Errorf("the secret %s is larger than %d bytes", name, maxSecret)
		}
	}
	return values, left, nil
}
