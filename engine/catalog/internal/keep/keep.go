package keep

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/engine/catalog/internal/manifest"
	"gyrum.ai/engine/catalog/internal/tree"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/record/manualedit"
	"gyrum.ai/internal/util/canonical"
)

// Patch returns the patch of a catalog that declares the manual edits of the host for which it was
// rendered. It writes nothing. An edit is kept only if the patched catalog renders exactly what the
// host has. Any other edit is refused, and leaves no trace in the patch.
func Patch(plan *Rendering, q manualedit.Request) (*manualedit.Patch, error) {
	k := &keeper{request: q, base: plan, now: &draft{plan: plan, files: map[string][]byte{}}}
	defer func() { k.release(k.now) }()

	patch := &manualedit.Patch{Host: q.Host, Kept: []string{}, Refused: []manualedit.Refusal{}, Effects: []manualedit.Effect{}, Files: []manualedit.File{}}
	var admitted []manualedit.Edit
	for _, edit := range q.Edits {
		if err := k.admit(plan, edit); err != nil {
			patch.Refused = append(patch.Refused, manualedit.Refusal{Resource: edit.Resource, Reason: err.Error()})
			continue
		}
		if edit.Secret != nil {
			edit.Fields = append(slices.Clip(edit.Fields), edit.Secret.AsField())
		}
		admitted = append(admitted, edit)
	}
	k.edits = admitted
	first := k.now
	for _, edit := range admitted {
		if refusal := k.keep(edit); refusal != nil {
			patch.Refused = append(patch.Refused, *refusal)
			continue
		}
		k.kept = append(k.kept, edit)
		patch.Kept = append(patch.Kept, edit.Resource)
	}
	if len(k.now.files) == 0 {
		return patch, nil
	}

	patch.Effects = append(patch.Effects, k.effects(first, k.now)...)
	k.raiseVersions(plan)
	for _, name := range slices.Sorted(maps.Keys(k.now.files)) {
		before, err := tree.ReadRegular(plan.Dir.Root, name, drift.MaxContentSize)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, tree.Bare(err))
		}
		patch.Files = append(patch.Files, manualedit.File{Name: name, Before: before, After: k.now.files[name]})
	}
	return patch, nil
}

// keeper is one call of Patch.
type keeper struct {
	request manualedit.Request
	base    *Rendering
	// edits are those that may be kept, and kept those that now declares.
	edits, kept []manualedit.Edit
	now         *draft
	// changedRoles are the roles whose files differ in now.
	changedRoles []string
}

// draft is the catalog with other contents in some files, and the plan of the host in it.
type draft struct {
	plan  *Rendering
	files map[string][]byte
	// hosts caches the result of declarations.
	hosts map[string]declarations
}

// open returns the draft with some contents. The error is the first one in the host's part of it.
func (k *keeper) open(files map[string][]byte) (*draft, error) {
	plan, err := k.base.With(files)
	if err != nil {
		return nil, err
	}
	return &draft{plan: plan, files: files}, nil
}

func (k *keeper) release(d *draft) {
	if d.plan != k.base {
		d.plan.Close()
	}
}

// keptFields are the fields that a host may report. Others, such as a path or a command, would let it choose what a role does.
var keptFields = []string{"mode", "owner", "group", "target", "state", "enabled", "masked", "line", "block", "value", "vars"}

var errNewSecret = errors.New("the edit seems to have a secret; " + manualedit.SecretAdvice)

// admit returns why an edit must not enter the catalog in any form.
func (k *keeper) admit(plan *Rendering, edit manualedit.Edit) error {
	declared := plan.declared(edit.Resource)
	switch {
	case edit.Refusal != "":
		return errors.New(edit.Refusal)
	case declared == nil:
		return errors.New("no role lists it, because gyrum derives it from other declarations")
	case k.base.InCUE[declared.Role]:
		return fmt.Errorf("the role %s is written in CUE, which gyrum does not edit; change %s by hand", declared.Role, declared.Pos.File)
	case edit.Secret != nil && (edit.Secret.Ref == "" || declared.Secrets[edit.Secret.Field].Name == ""):
		return errors.New("the host has reported a secret for a field that has none")
	case edit.Content == nil && edit.Secret == nil && len(edit.Fields) == 0:
		return errors.New("no field of the resource can describe this difference")
	}

	if edit.Content != nil {
		if declared.Content == nil || declared.Traits().Render != drift.RenderContent || !declaresContent(declared) {
			return errors.New("its content is made from other fields; change those by hand")
		}
		old, err := declared.Content.Open()
		if err != nil {
			return err
		}
		if k.hasNewSecret(edit, string(old), string(*edit.Content)) {
			return errNewSecret
		}
	}
	record := document.FromJSON(declared.Declared)
	for _, field := range edit.Fields {
		value := document.FromJSON(field.Value)
		isMalformed := field.Value != nil && value == nil
		removesProbe := field.Name == "health" && field.Key == "" && field.Value == nil
		isKept := slices.Contains(keptFields, field.Name) || slices.Contains(manualedit.DiscoveredFields(declared.Type), field.Name)
		if !isKept && !removesProbe || isMalformed {
			return fmt.Errorf("the host has reported the field %s, which gyrum does not take from a host", schema.Printable(field.Name))
		}
		label := field.Key
		if field.Name == "value" {
			label = record.Str("key")
		}
		if k.hasNewSecret(edit, asLines(label, record.At(field.Path())), asLines(label, value)) {
			return errNewSecret
		}
	}
	return nil
}

// declaresContent reports whether the content of a resource is its own, and not derived.
func declaresContent(d *manifest.Declared) bool {
	field := d.Schema.Def.Field("content")
	return field != nil && field.Alts[0].Made == nil
}

// hasNewSecret reports whether the lines that an edit has added or changed seem to have a secret.
func (k *keeper) hasNewSecret(edit manualedit.Edit, old, edited string) bool {
	isPlain := slices.Contains(k.request.Plain, edit.Resource)
	return !isPlain && k.request.HasSecret(manualedit.AddedText(old, edited))
}

// asLines returns a value as a configuration file would have it, so that the name of a setting can reveal a secret.
func asLines(name string, value *document.Node) string {
	if value == nil {
		return ""
	}
	var lines strings.Builder
	for _, item := range value.Items {
		lines.WriteString(asLines(name, item))
	}
	for _, field := range value.Fields {
		lines.WriteString(asLines(field.Name, field.Value))
	}
	if name != "" {
		name += "="
	}
	return lines.String() + name + value.Text + "\n"
}

// declared returns a resource as its role lists it, or nil.
func (p *Rendering) declared(id string) *manifest.Declared {
	for _, role := range p.Roles {
		resources := role.Resources
		if i := slices.IndexFunc(resources, func(d manifest.Declared) bool { return d.ID == id }); i >= 0 {
			return &resources[i]
		}
	}
	return nil
}

// renders reports whether the plan declares exactly what an edit describes.
func (p *Rendering) renders(edit manualedit.Edit) bool {
	declared := p.declared(edit.Resource)
	if declared == nil {
		return false
	}
	if edit.Content != nil {
		if declared.Content == nil || "sha256:"+declared.Content.SHA256 != canonical.Digest(*edit.Content) {
			return false
		}
	}
	record := document.FromJSON(declared.Declared)
	return !slices.ContainsFunc(edit.Fields, func(field manualedit.Field) bool {
		return !document.Equal(document.FromJSON(field.Value), record.At(field.Path()))
	})
}

var errInexact = errors.New("no change of a value or of the template renders exactly what the host has; " +
	"a value or a loop may print the edited text in other places too")

// keep adds an edit to the draft, or returns why it cannot.
func (k *keeper) keep(edit manualedit.Edit) *manualedit.Refusal {
	if k.now.plan.renders(edit) { // an earlier edit was the same change of a value or a template
		return nil
	}
	declared := k.now.plan.declared(edit.Resource)
	if declared == nil {
		return &manualedit.Refusal{Resource: edit.Resource, Reason: "another edit that is kept removes this resource"}
	}
	attempts, err := k.now.attempts(declared, edit)
	for _, attempt := range attempts {
		next, failure := k.try(declared, edit, attempt)
		if failure == nil {
			return k.accept(declared, next)
		}
		err = cmp.Or(err, failure)
	}
	return &manualedit.Refusal{Resource: edit.Resource, Reason: err.Error()}
}

// try returns the draft after some changes, if it renders the edit and all that are kept already.
func (k *keeper) try(declared *manifest.Declared, edit manualedit.Edit, changes []fileChange) (*draft, error) {
	files := maps.Clone(k.now.files)
	for _, change := range changes {
		if err := change.apply(k.base.Dir, files); err != nil {
			return nil, fmt.Errorf("%s: %w", change.file, err)
		}
	}
	next, err := k.open(files)
	if err != nil {
		return nil, err
	}
	broken := slices.IndexFunc(k.kept, func(kept manualedit.Edit) bool { return !next.plan.renders(kept) })
	removed := k.alsoRemoved(next)
	switch {
	case !next.plan.renders(edit):
		err = errInexact
	case removed != "":
		err = fmt.Errorf("declaring it absent would also remove %s from this host; if it is an entry of a loop, delete the entry from the values", removed)
	case broken >= 0:
		err = fmt.Errorf("it contradicts the edit of %s", k.kept[broken].Resource)
	case changesOtherSecrets(edit, declared, next.plan.declared(edit.Resource)):
		err = errors.New("it would change which secrets the resource has")
	default:
		return next, nil
	}
	k.release(next)
	return nil, err
}

// changesOtherSecrets reports whether two declarations differ in more secrets than that of an edit.
func changesOtherSecrets(edit manualedit.Edit, before, after *manifest.Declared) bool {
	expected := maps.Clone(before.Secrets)
	if edit.Secret != nil {
		expected[edit.Secret.Field] = after.Secrets[edit.Secret.Field]
	}
	return !maps.Equal(expected, after.Secrets)
}

// alsoRemoved returns a resource that a draft newly declares absent although nobody has removed it from the host, or "".
func (k *keeper) alsoRemoved(next *draft) string {
	for i := range next.plan.Resources {
		res := &next.plan.Resources[i]
		if res.Text("state") != "absent" || slices.Contains(k.editedFields(res.ID, next), "state") {
			continue
		}
		wasPresent := slices.ContainsFunc(k.now.plan.Resources, func(was drift.Resource) bool {
			return was.ID == res.ID && was.Text("state") != "absent"
		})
		if wasPresent {
			return res.ID
		}
	}
	return ""
}

// accept makes a draft the current one, unless it has effects that the request does not allow.
func (k *keeper) accept(declared *manifest.Declared, next *draft) *manualedit.Refusal {
	changesRole := false
	for name, content := range next.files {
		changesRole = changesRole || name != next.plan.HostFile && !bytes.Equal(content, k.now.files[name])
	}
	refusal := &manualedit.Refusal{Resource: declared.ID}
	effects := k.effects(k.now, next)
	isShared := false
	for _, effect := range effects {
		other := k.now.plan.declared(effect.Resource)
		isOtherEntry := other != nil && other.ID != declared.ID && other.Pos == declared.Pos
		isShared = isShared || changesRole || isOtherEntry || effect.Host != k.request.Host
		if effect.Change == becomesInvalid {
			refusal.Reason = "the catalog would be invalid for the host " + effect.Host
		}
	}
	if refusal.Reason == "" && isShared && !slices.Contains(k.request.Roles, declared.Role) {
		refusal.Reason = fmt.Sprintf("keeping it would also change other hosts or entries of the role %s", declared.Role)
		refusal.Role, refusal.Effects = declared.Role, effects
	}
	if refusal.Reason != "" {
		k.release(next)
		return refusal
	}

	if changesRole && !slices.Contains(k.changedRoles, declared.Role) {
		k.changedRoles = append(k.changedRoles, declared.Role)
	}
	k.release(k.now)
	k.now = next
	return nil
}

// raiseVersions raises the version of each changed role, as lint demands. A version that cannot be edited is left to the user.
func (k *keeper) raiseVersions(before *Rendering) {
	for _, name := range k.changedRoles {
		role := before.role(name)
		if role.VersionAt == nil {
			continue
		}
		next := &document.Node{Kind: schema.Int, Text: strconv.FormatInt(role.Version+1, 10)}
		_ = fileChange{file: role.File, path: []string{"version"}, value: next}.apply(k.base.Dir, k.now.files)
	}
}
