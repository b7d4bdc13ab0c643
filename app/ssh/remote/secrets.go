package remote

import (
	"errors"
	"fmt"
	"path"
	"slices"

	"gyrum.ai/app/author/secrets"
	"gyrum.ai/internal/drift"
)

// EncryptedFiles returns the catalog's files that the resources use as age secrets.
func EncryptedFiles(resources []drift.Resource) (names []string) {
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
// id may be nil.
func Decrypt(id *secrets.Identity, resources []drift.Resource, files map[string][]byte) (values map[string][]byte, left []string, err error) {
	if id == nil {
		return nil, EncryptedFiles(resources), nil
	}
	values = map[string][]byte{}
	for _, name := range EncryptedFiles(resources) {
		switch value, err := id.Decrypt(files[name]); {
		case errors.Is(err, secrets.ErrOtherKey):
			left = append(left, name)
		case err != nil:
			return nil, nil, fmt.Errorf("cannot decrypt %s: %w", name, err)
		case len(value) > secrets.MaxValue:
			return nil, nil, fmt.Errorf("the secret %s is larger than %d bytes", name, secrets.MaxValue)
		default:
			values[name] = value
		}
	}
	return values, left, nil
}
