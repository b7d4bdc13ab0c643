package keeping

import (
	"errors"
	"fmt"
	"os"
	"path"
	"slices"
	"strings"

	"gyrum.ai/app/discover"
	"gyrum.ai/engine"
	"gyrum.ai/internal/record/manualedit"
	"gyrum.ai/internal/util/lazy"
)

// SecretStore takes new secrets, and never replaces one.
type SecretStore struct {
	// NewRef returns a reference that begins its name with some text, and that is not in use.
	NewRef func(name string) string
	// Put stores values by their references.
	Put func(values map[string][]byte) error
}

// SecretsOfThisHost returns the store that a local adopt uses.
func SecretsOfThisHost() SecretStore {
	given := map[string]bool{}
	newRef := func(name string) string {
		file := discover.SecretsDir + "/" + name
		for n := 2; ; n++ {
			_, missing := os.Lstat(file)
			if missing != nil && !given[file] {
				given[file] = true
				return "file:" + file
			}
			file = fmt.Sprintf("%s/%s-%d", discover.SecretsDir, name, n)
		}
	}

	put := func(values map[string][]byte) error {
		role := &discover.Role{Secrets: map[string][]byte{}}
		for ref, value := range values {
			role.Secrets[strings.TrimPrefix(ref, "file:")] = value
		}
		return discover.StoreSecrets(discover.ThisHost(), role)
	}
	return SecretStore{NewRef: newRef, Put: put}
}

func passwordHash(machine *discover.Machine, user string) ([]byte, error) {
	hash := machine.Facts().Users[user].Hash
	if !strings.HasPrefix(hash, "$") {
		return nil, errors.New("its password was removed or locked; change the role by hand")
	}
	return []byte(hash), nil
}

// notOfName matches the number and the extension of a secret's name, and its unusual characters.
var notOfName = lazy.Regexp(`(-\d+)?(\.age)?$|[^\w.-]`)

// nameSecrets gives each changed secret a reference that resembles the earlier one.
func (r *Run) nameSecrets(c *engine.Catalog, edits []manualedit.Edit) {
	secrets := map[string]*manualedit.Secret{}
	for _, edit := range edits {
		if edit.Secret != nil {
			secrets[edit.Resource] = edit.Secret
		}
	}
	if len(secrets) == 0 {
		return
	}
	plan, _ := c.Host(r.Host)
	if plan == nil { // Keep reports the errors
		return
	}

	for _, res := range plan.Resources {
		if secret := secrets[res.ID]; secret != nil {
			earlier := path.Base(res.Secrets[secret.Field].Name)
			secret.Ref = r.Secrets.NewRef(notOfName().ReplaceAllString(earlier, ""))
		}
	}
}

// storeSecrets stores the secrets of the kept edits, and returns their references.
func (r *Run) storeSecrets(edits []manualedit.Edit, kept []string) (refs []string, err error) {
	values := map[string][]byte{}
	for _, edit := range edits {
		if edit.Secret != nil && slices.Contains(kept, edit.Resource) {
			values[edit.Secret.Ref] = edit.Secret.Value
			refs = append(refs, edit.Secret.Ref)
		}
	}
	return refs, r.Secrets.Put(values)
}
