package keep

import (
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
)

// Patch returns the patch of a catalog that declares the manual edits of the host for which it was
// rendered. It writes nothing. An edit is kept only if the patched catalog renders exactly what the
// host has. Any other edit is refused, and leaves no trace in the patch.
func Patch(plan *Rendering, q manualedit.Request) (*manualedit.Patch, error) {
	k := &keeper{request: q, base: plan, edits: map[string]manualedit.Edit{},
		assignments: map[string]assignment{}, fileIDs: map[string]string{}}
	first := k.newDraft(plan, map[string][]byte{})
	k.now = first
	defer func() { k.release(k.now) }()

	patch := &manualedit.Patch{Host: q.Host, Kept: []string{}, Refused: []manualedit.Refusal{}, Effects: []manualedit.Effect{}, Files: []manualedit.File{}}
	var trials []*trial
	for _, edit := range q.Edits {
		if err := k.admit(edit); err != nil {
			patch.Refused = append(patch.Refused, manualedit.Refusal{Resource: edit.Resource, Reason: err.Error()})
			continue
		}
		if edit.Secret != nil {
			edit.Fields = append(slices.Clip(edit.Fields), edit.Secret.AsField())
		}
		k.edits[edit.Resource] = edit
		trials = append(trials, &trial{edit: edit, number: len(trials)})
	}

	k.settle(trials)
	for _, t := range trials {
		if t.refusal != nil {
			patch.Refused = append(patch.Refused, *t.refusal)
		} else {
			patch.Kept = append(patch.Kept, t.edit.Resource)
		}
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
	// edits are those that may be kept, by resource, and kept those that now declares.
	edits map[string]manualedit.Edit
	kept  []manualedit.Edit
	now   *draft
	// assignments has the values that the kept edits have set, by their quoted paths.
	assignments map[string]assignment
	// changedRoles are the roles whose files differ in now.
	changedRoles []string
	// fileIDs caches the results of Directory.FileID.
	fileIDs map[string]string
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
func (k *keeper) admit(edit manualedit.Edit) error {
	declared := k.now.declared[edit.Resource]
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

// raiseVersions raises the version of each changed role, as lint demands. A version that cannot be edited is left to the user.
func (k *keeper) raiseVersions(before *Rendering) {
	for _, name := range k.changedRoles {
		role := before.role(name)
		if role.VersionAt == nil {
			continue
		}
		next := &document.Node{Kind: schema.Int, Text: strconv.FormatInt(role.Version+1, 10)}
		_ = apply(k.base.Dir, k.now.files, role.File, []fileChange{{path: []string{"version"}, value: next}})
	}
}
