package host

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"slices"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/envfile"
	"gyrum.ai/internal/history"
	"gyrum.ai/internal/manifest/placeholder"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/fsys"
)

// Comparison is the content at the path of a resource, and the one that it declares. It is for people who may read both,
// and never for a plugin or a record. It has no secret of the catalog, and no value in whose place a secret was declared.
type Comparison struct {
	// Have and Want are the contents. Without a file there is nothing to have.
	Have, Want []byte
	// Private reports whether some user of the host may not read the old content.
	Private bool
	// WillBePrivate is like Private, but also covers a file that does not exist yet.
	WillBePrivate bool
	// HasSecrets reports whether the file has, had or will have a secret. That makes it private
	// whatever its mode is.
	HasSecrets bool
	// WasDeclared reports whether Have is private, and is the content without secrets that the
	// catalog declared when the host last matched it. Only Engine.Compare sets it.
	WasDeclared bool
	// TooLarge reports whether one of the contents is larger than the limit. Then both are empty.
	TooLarge bool
}

// FromCatalog returns Have without the text that Want lacks, as a diff may show it of a private file.
func (c Comparison) FromCatalog() []byte {
	return []byte(placeholder.Redact(string(c.Have), nil, string(c.Want)))
}

// The errors for files that are shown to nobody.
var (
	ErrSecretContent = errors.New("the content is a secret and is not shown")
	ErrOnceSecret    = errors.New("the file has had a secret and is not shown")
)

// Compare returns the contents of a resource with a declared content or with variables, or of a
// file that an undo removes. ok is false for any other one.
func (r *Reader) Compare(ctx context.Context, res *drift.Resource, limit int64) (c Comparison, ok bool, err error) {
	once, vars := r.hadSecrets(pathOf(res)), declaredVars(res)
	_, secret := res.Secrets["content"]
	isRemovedByUndo := history.RestoresFiles(res.Role) && res.Traits().OwnsA(drift.File) && res.Text("state") == absent
	switch {
	case secret:
		return c, true, ErrSecretContent
	case r.keepsContent(res):
		return c, false, nil
	case res.Traits().Shared && res.Content == nil && vars == nil:
		return c, false, nil
	case !expands(res) && (slices.Contains(once, "content") || res.Content != nil && len(once) > 0):
		return c, true, ErrOnceSecret
	case isRemovedByUndo && len(once) > 0:
		return c, true, ErrOnceSecret
	case isRemovedByUndo: // nothing is wanted
	case res.Content != nil && res.Content.Size > limit:
		c.TooLarge = true
	case res.Content != nil:
		c.Want, err = res.Content.Open()
	case vars != nil:
		c.Want, err = r.maskedEnv(res, vars)
	default:
		return c, false, nil
	}
	if err != nil {
		return c, true, err
	}
	c.HasSecrets = r.holdsSecret(pathOf(res)) || len(once) > 0 || expands(res)
	c.Private, err = r.readOld(res, &c, limit)
	if c.TooLarge = c.TooLarge || int64(len(c.Want)) > limit; c.TooLarge {
		c.Have, c.Want = nil, nil
	}
	if expands(res) {
		c.Have, c.Private = r.redact(ctx, res, c.Have, c.Want), false
	}
	c, unknown := c.withoutSecrets(ctx, r)
	return c, true, cmp.Or(unknown, err)
}

// withoutSecrets returns the comparison without the values of the catalog's secrets. It has no contents if these cannot be found.
func (c Comparison) withoutSecrets(ctx context.Context, r *Reader) (Comparison, error) {
	err := r.withheld.Recognize(c.Want, c.Have)
	if err != nil {
		return Comparison{Private: c.Private, HasSecrets: c.HasSecrets}, err
	}
	known := r.toHide.get(ctx, r.knowSecrets)
	c.Have, c.Want = []byte(known.Hide(string(c.Have))), []byte(known.Hide(string(c.Want)))
	return c, nil
}

// readOld reads the content at the path of a resource.
func (r *Reader) readOld(res *drift.Resource, c *Comparison, limit int64) (private bool, err error) {
	p := pathOf(res)
	s, err := r.tree.Stat(p)
	c.WillBePrivate = err != nil || r.hides(p, s.Private)
	switch {
	case err != nil || !s.Exists || s.Kind != fsys.KindFile:
		return false, err
	case s.Nlink > 1:
		// The owner of the directory may have created a hard link to a file that only root can read.
		return true, fault.New(fault.UnsafePath, "it has %d hard links, so it may be a file that belongs elsewhere", s.Nlink)
	case s.Size > limit:
		c.TooLarge = true
		return true, nil
	}
	c.Have, private, err = r.tree.ReadWithAccess(p, limit)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err == nil && res.Content == nil && declaredVars(res) != nil {
		c.Have, err = r.maskedEnv(res, envfile.Read(c.Have).Vars)
	}
	return r.hides(p, private), err
}

// declaredVars returns the variables that a resource declares, without secrets. It is nil for a resource without any.
func declaredVars(res *drift.Resource) map[string]string {
	var declared map[string]any
	if raw := res.Field("vars"); raw == nil || json.Unmarshal(raw, &declared) != nil {
		return nil
	}
	vars := map[string]string{}
	for name, value := range declared {
		vars[name], _ = value.(string)
	}
	return vars
}

// masked is shown in place of a secret among variables.
const masked = "(hidden)"

// maskedEnv returns an environment file with the variables, without any value of a secret of today or of an earlier
// manifest.
func (r *Reader) maskedEnv(res *drift.Resource, vars map[string]string) ([]byte, error) {
	declared, shown := declaredVars(res), map[string]string{}
	for name, value := range vars {
		field := "vars." + name
		_, secret := res.Secrets[field]
		if literal, is := declared[name]; secret || slices.Contains(r.hadSecrets(pathOf(res)), field) && !(is && literal == value) {
			value = masked
		}
		shown[name] = value
	}
	return envfile.Write(shown)
}
