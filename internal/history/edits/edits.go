// Package edits finds the fields with which a resource would declare what somebody has changed on the host by hand.
package edits

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format"
	"gyrum.ai/internal/format/envfile"
	"gyrum.ai/internal/format/ini"
	"gyrum.ai/internal/format/jsonfile"
	"gyrum.ai/internal/format/lines"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/manifest/placeholder"
	"gyrum.ai/internal/record/manualedit"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/secret"
	"gyrum.ai/internal/util/canonical"
)

// maxEdited is the size in bytes of the largest file whose manual edit can be kept.
const maxEdited = 4 << 20

// Host is what Find needs of engine/host.
type Host interface {
	// ResourceTree reaches the paths that a resource may declare.
	ResourceTree() files.Tree
	// Part returns the line, the block or the setting that a resource declares.
	Part(ctx context.Context, res *drift.Resource) (format.Entry, error)
	// Variables returns the declared variables of an environment file.
	Variables(ctx context.Context, res *drift.Resource) (map[string]Variable, error)
	// SecretValues returns the values of a resource's placeholders by name.
	SecretValues(ctx context.Context, res *drift.Resource) (map[string]string, error)
	// Hide replaces the declared secrets in a text.
	Hide(ctx context.Context, text string) string
	// HasPassword reports whether a text has a declared secret other than a line of an encrypted text.
	HasPassword(ctx context.Context, text string) bool
	ResolveSecret(ctx context.Context, ref drift.SecretRef) (secret.Value, error)
}

// Variable is a declared variable, whose value may be a secret.
type Variable struct {
	IsSecret bool
	Matches  func(value string) bool
}

// Find returns the fields with which a resource would declare what the host has. item is the resource's item in a check. The
// result has a secret only in its field Secret. With plain, it may have a new line that resembles one with a secret.
func Find(ctx context.Context, h Host, res *drift.Resource, item drift.Item, plain bool) manualedit.Edit {
	f := &finder{host: h, res: res, item: item, plain: plain, edit: manualedit.Edit{Resource: res.ID}}
	if err := f.find(ctx); err != nil {
		return manualedit.Edit{Resource: res.ID, Refusal: h.Hide(ctx, err.Error())}
	}
	return f.edit
}

// finder collects the edit of one resource.
type finder struct {
	host  Host
	res   *drift.Resource
	item  drift.Item
	plain bool
	edit  manualedit.Edit
}

func (f *finder) add(field manualedit.Field) { f.edit.Fields = append(f.edit.Fields, field) }

// kinds has the kind of file for each way of rendering whose edits can be kept.
var kinds = map[string]string{
	drift.RenderContent: fsys.KindFile, drift.RenderEnv: fsys.KindFile, drift.RenderLines: fsys.KindFile,
	drift.RenderEntry: fsys.KindFile, drift.RenderSymlink: fsys.KindSymlink, drift.RenderDirectory: fsys.KindDirectory,
}

// obstacle returns what the item shows to be in the way.
func (f *finder) obstacle() error {
	d := manualedit.Difference{Type: f.res.Type, Declared: f.res.Declared, Observed: f.item.Observed,
		Reason: f.item.Reason.Code}
	d.RendersFile = kinds[f.res.Traits().Render] != "" || f.res.Traits().OwnsA(drift.Unit)
	for _, change := range f.item.Changes {
		d.Changes = append(d.Changes, change.What)
	}
	return d.Obstacle()
}

func (f *finder) find(ctx context.Context) error {
	err := f.obstacle()
	traits := f.res.Traits()
	switch {
	case err != nil:
		return err
	case traits.OwnsA(drift.Unit):
		return f.unit()
	case manualedit.DiscoveredFields(f.res.Type) != nil:
		f.edit.NeedsDiscovery = true
		if canonical.Members(f.item.Observed).Text("password") == "differs" {
			f.edit.Secret = &manualedit.Secret{Field: "password"}
		}
		return nil
	}

	kind := kinds[traits.Render]
	info, err := f.host.ResourceTree().Stat(declares.Path(f.res))
	switch {
	case err != nil:
		return err
	case !info.Exists && (traits.Shared || kind == fsys.KindDirectory):
		return fmt.Errorf("%s was removed; change the role by hand", declares.Path(f.res))
	case !info.Exists:
		f.add(manualedit.NewField("state", "absent"))
		return nil
	case info.Kind != kind && !traits.Shared:
		return fmt.Errorf("%s is now of the kind %s; remove it from the role, and adopt it", declares.Path(f.res), info.Kind)
	}

	if !traits.Shared {
		if f.opensSecret() {
			return errors.New("its new mode lets every user read a secret; if you intend that, change the mode in the role by hand")
		}
		f.access(info.UID, info.GID)
	}
	if kind != fsys.KindFile || f.item.Action.Verb != drift.Write {
		return nil
	}
	if info.Nlink > 1 { // the owner of the directory may have linked to a file that only root can read
		return fmt.Errorf("it has %d hard links, so it may be a file that belongs elsewhere", info.Nlink)
	}
	content, err := f.host.ResourceTree().Read(declares.Path(f.res), maxEdited)
	if err != nil {
		return err
	}
	switch traits.Render {
	case drift.RenderContent:
		return f.content(ctx, content)
	case drift.RenderEnv:
		return f.variables(ctx, content)
	}
	err = f.part(ctx, content)
	if errors.Is(err, lines.ErrGone) {
		f.add(manualedit.NewField("state", "absent"))
		return nil
	}
	return err
}

// opensSecret reports whether a file with a secret has become readable for everybody.
func (f *finder) opensSecret() bool {
	return len(f.res.Secrets) > 0 && isClosed(f.res.Text("mode")) && !isClosed(canonical.Members(f.item.Observed).Text("mode"))
}

// isClosed reports whether an octal mode keeps other users from reading.
func isClosed(mode string) bool {
	bits, err := strconv.ParseUint(mode, 8, 32)
	return err == nil && bits&0o004 == 0
}

// access adds the mode, the owners and the target of a link, as far as the resource declares them.
func (f *finder) access(uid, gid uint32) {
	observed := canonical.Members(f.item.Observed)
	ids := map[string]uint32{"owner": uid, "group": gid}
	for _, name := range []string{"mode", "owner", "group", "target"} {
		declared, found := f.res.Text(name), observed.Text(name)
		id, isAccount := ids[name]
		isSame := declared == found || isAccount && declared == strconv.FormatUint(uint64(id), 10)
		if declared != "" && found != "" && !isSame {
			f.add(manualedit.NewField(name, found))
		}
	}
}

// unit adds the states of a unit, as far as the resource declares them.
func (f *finder) unit() error {
	var declared struct {
		State           string
		Enabled, Masked *bool
		Health          json.RawMessage
	}
	var observed struct {
		Active, Enabled bool
		Present         bool   `json:"unit_file_present"`
		ActiveState     string `json:"active_state"`
		FileState       string `json:"unit_file_state"`
	}
	if err := errors.Join(json.Unmarshal(f.res.Declared, &declared), json.Unmarshal(f.item.Observed, &observed)); err != nil {
		return err
	}
	isMasked := observed.FileState == "masked"
	if !observed.Present && !isMasked {
		return errors.New("the unit has no file; change the role by hand")
	}

	isSettled := observed.ActiveState == "active" || observed.ActiveState == "inactive"
	state := "stopped"
	if observed.Active {
		state = "started"
	}
	if declared.State != "" && declared.State != state {
		if !isSettled {
			return fmt.Errorf("the unit is %s, which is not an edit; see systemctl status", observed.ActiveState)
		}
		f.add(manualedit.NewField("state", state))
		if declared.Health != nil { // a stopped unit cannot have a probe
			f.add(manualedit.Field{Name: "health"})
		}
	}
	if isMasked != (declared.Masked != nil && *declared.Masked) {
		f.add(manualedit.NewField("masked", isMasked))
	}
	switch {
	case declared.Enabled == nil:
	case isMasked:
		f.add(manualedit.Field{Name: "enabled"})
	case *declared.Enabled != observed.Enabled:
		f.add(manualedit.NewField("enabled", observed.Enabled))
	}
	return nil
}

var errDeclaredSecret = errors.New("the edit has the value of a declared secret; refer to that secret in the role")

// public returns an edited text with placeholders in place of the resource's secrets. declared is the text before the edit.
func (f *finder) public(ctx context.Context, declared, edited string) (string, error) {
	if declares.Placeholders(f.res) {
		values, err := f.host.SecretValues(ctx, f.res)
		if err != nil {
			return "", err
		}
		edited, err = placeholder.Restore(edited, declared, values)
		isAllowed := f.plain && errors.Is(err, placeholder.ErrSecretAdded)
		if err != nil && !isAllowed {
			return "", err
		}
	}
	added := manualedit.NewLines(declared, edited)
	searched := added + manualedit.DecodedWords(added)
	if f.host.HasPassword(ctx, searched) {
		return "", errDeclaredSecret
	}
	if !f.plain && f.host.Hide(ctx, searched) != searched {
		return "", errors.New("the edit has a line of an encrypted file, which may be a secret; " +
			"if it is none, name the resource and add --plain")
	}
	if !f.plain && isClosed(f.res.Text("mode")) && manualedit.HasBareToken(added) {
		return "", errors.New("a new line of this private file may be a password; if it is none, name the resource and add --plain")
	}
	return edited, nil
}

func (f *finder) content(ctx context.Context, content []byte) error {
	_, isSecret := f.res.Secrets["content"]
	switch {
	case isSecret && strings.TrimSpace(string(content)) == "":
		return errors.New("the file is empty, and a secret cannot be")
	case declares.SecretTemplate(f.res):
		return f.secretTemplate(ctx, string(content))
	case isSecret:
		f.edit.Secret = &manualedit.Secret{Field: "content", Value: content}
		return nil
	case f.res.Content == nil:
		return errors.New("it declares no content; change the role by hand")
	}
	declared, err := f.res.Content.Open()
	if err != nil {
		return err
	}
	edited, err := f.public(ctx, string(declared), string(content))
	if err != nil {
		return err
	}
	if edited != string(declared) {
		content = []byte(edited)
		f.edit.Content = &content
	}
	return nil
}

// secretTemplate keeps the edit of an encrypted text, with its placeholders.
func (f *finder) secretTemplate(ctx context.Context, content string) error {
	declared, err := f.host.ResolveSecret(ctx, f.res.Secrets["content"])
	if err != nil {
		return err
	}
	values, err := f.host.SecretValues(ctx, f.res)
	if err != nil {
		return err
	}

	template := string(declared.Bytes())
	edited, err := placeholder.Restore(content, template, values)
	if err != nil && !errors.Is(err, placeholder.ErrSecretAdded) { // a new secret is encrypted too
		return err
	}
	if f.host.HasPassword(ctx, manualedit.NewLines(template, edited)) { // a rotation would miss it
		return errDeclaredSecret
	}
	if edited != template {
		f.edit.Secret = &manualedit.Secret{Field: "content", Value: []byte(edited)}
	}
	return nil
}

func (f *finder) variables(ctx context.Context, content []byte) error {
	declared, err := f.host.Variables(ctx, f.res)
	if err != nil {
		return err
	}
	file := envfile.Read(content)
	if file.Damage != "" || file.Ignored > 0 || file.Newer != nil {
		return errors.New("systemd would not read every line of the file as it looks; correct the file first")
	}
	for _, name := range slices.Sorted(maps.Keys(declared)) {
		value, isSet := file.Vars[name]
		if declared[name].IsSecret && !(isSet && declared[name].Matches(value)) {
			return fmt.Errorf("%s: %w", name, placeholder.ErrSecretEdited)
		}
		if !isSet {
			f.add(manualedit.Field{Name: "vars", Key: name})
		}
	}
	for _, name := range slices.Sorted(maps.Keys(file.Vars)) {
		want, isDeclared := declared[name]
		if isDeclared && want.Matches(file.Vars[name]) {
			continue
		}
		if _, err := f.public(ctx, "", name+"="+file.Vars[name]); err != nil {
			return err
		}
		field := manualedit.NewField("vars", file.Vars[name])
		field.Key = name
		f.add(field)
	}
	return nil
}

// part adds the line, the block or the setting that a file has in place of the declared one.
func (f *finder) part(ctx context.Context, content []byte) error {
	entry, err := f.host.Part(ctx, f.res)
	if err != nil {
		return err
	}
	if part, isLines := entry.(format.Lines); isLines {
		return f.lines(ctx, part, []byte(strings.TrimPrefix(string(content), lines.BOM)))
	}
	if declares.Placeholders(f.res) {
		return placeholder.ErrSecretEdited
	}

	var value json.RawMessage
	switch e := entry.(type) {
	case jsonfile.Entry:
		value, err = e.Found(content)
	case ini.Entry:
		var values []string
		values, err = e.Found(content)
		value = iniValue(values, e.List, f.res.Field("value"))
	}
	if err != nil {
		return err
	}
	if _, err := f.public(ctx, "", string(value)); err != nil {
		return err
	}
	f.add(manualedit.Field{Name: "value", Value: value})
	return nil
}

func (f *finder) lines(ctx context.Context, entry format.Lines, content []byte) error {
	var name, found string
	var err error
	switch part := entry.Part.(lines.AfterBOM).Part.(type) {
	case lines.Block:
		name = "block"
		found, err = part.Found(content)
	case lines.Rule:
		name = "line"
		found, err = part.Found(content)
	}
	if err != nil {
		return err
	}
	found, err = f.public(ctx, f.res.Text(name), found)
	if err == nil && found != f.res.Text(name) {
		f.add(manualedit.NewField(name, found))
	}
	return err
}

// iniValue returns the values of a key as the field value. A number or a boolean stays one if the declared value is one.
func iniValue(values []string, isList bool, declared []byte) json.RawMessage {
	if isList || len(values) != 1 {
		return manualedit.NewField("", values).Value
	}
	number, err := strconv.ParseInt(values[0], 10, 32)
	isInteger := err == nil && strconv.FormatInt(number, 10) == values[0]
	isBoolean := values[0] == "true" || values[0] == "false"
	wasText := len(declared) > 0 && declared[0] == '"'
	if !wasText && (isInteger || isBoolean) {
		return json.RawMessage(values[0])
	}
	return manualedit.NewField("", values[0]).Value
}
