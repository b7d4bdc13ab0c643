package discover

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/app/discover/passwords"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/record/manualedit"
	"gyrum.ai/internal/system/inventory"
	"gyrum.ai/internal/util/lazy"
)

// editedText is a text that a manual edit would bring into the catalog.
type editedText struct {
	// field is empty for the content of a file.
	field            string
	declared, edited string
}

// ReadForEdits returns a machine with only what CheckEdit and DoubtsAbout need: the files of its
// packages, its accounts and its containers.
func ReadForEdits(ctx context.Context, h Host) (*Machine, error) {
	m, err := readPackaged(h)
	if err != nil {
		return nil, err
	}

	m.facts = h.Reader().Read(ctx, inventory.Accounts, inventory.Containers)
	return m, nil
}

// CheckEdit returns an error if the new lines of a manual edit may have a secret, by the test that adopt applies to a file. The error has
// no value of the edit. read is called only if a line does not pass without the host's packages. CheckEdit exists for gyrum adopt --drift.
func (h Host) CheckEdit(res drift.Resource, edit manualedit.Edit, read func() (*Machine, error)) error {
	places, err := h.DoubtsAbout(res, edit, read)
	if err != nil || places == "" {
		return err
	}
	return fmt.Errorf("the edit seems to have a secret in %s; %s", places, manualedit.SecretAdvice)
}

// DoubtsAbout describes the places for which CheckEdit refuses an edit. It returns "" if there are none.
func (h Host) DoubtsAbout(res drift.Resource, edit manualedit.Edit, read func() (*Machine, error)) (string, error) {
	texts, err := editedTexts(res, edit)
	if err != nil {
		return "", err
	}
	var places []string
	for _, text := range texts {
		place := (&Machine{host: h}).doubtAbout(res, text)
		if place == "" {
			continue
		}
		m, err := read()
		if err == nil { // otherwise the doubt remains
			place = m.doubtAbout(res, text)
		}
		if place != "" {
			places = append(places, place)
		}
	}
	return strings.Join(places, ", "), nil
}

func editedTexts(res drift.Resource, edit manualedit.Edit) (texts []editedText, err error) {
	if edit.Content != nil && res.Content != nil {
		declared, err := res.Content.Open()
		if err != nil {
			return nil, err
		}
		texts = append(texts, editedText{declared: string(declared), edited: string(*edit.Content)})
	}
	for _, field := range edit.Fields {
		if field.Value == nil || !slices.Contains([]string{"line", "block", "value", "vars"}, field.Name) {
			continue
		}
		var value string
		if json.Unmarshal(field.Value, &value) != nil {
			value = string(field.Value)
		}
		if field.Name == "value" || field.Name == "vars" {
			value = cmp.Or(field.Key, res.Text("key")) + "=" + value
		}
		texts = append(texts, editedText{field: field.Name, declared: res.Text(field.Name), edited: value})
	}
	return texts, nil
}

var secretPlaceholder = lazy.Regexp(`\$\{secret:[\w-]+(\|[a-z_]+)?\}`)

// doubtAbout describes the new lines of a text that may not be in a catalog, or returns "". What the catalog has already counts as public.
func (m *Machine) doubtAbout(res drift.Resource, text editedText) string {
	withoutNames := func(s string) string { return secretPlaceholder().ReplaceAllLiteralString(s, "${secret}") }
	declared, edited := withoutNames(text.declared), withoutNames(text.edited)
	if strings.TrimSpace(manualedit.NewLines(declared, edited)) == "" {
		return ""
	}
	known, names := map[string]bool{}, map[string]bool{res.ID: true}
	for line := range strings.Lines(declared) {
		known[strings.TrimRight(line, "\r\n")] = true
	}
	for _, word := range passwords.Words(declared) {
		names[word] = true
	}
	for name := range m.facts.Users {
		names[name] = true
	}

	path := declares.Path(&res)
	f := m.look(path)
	isShipped := func(string) bool { return false }
	if f != nil && m.packages != nil {
		isShipped = m.publicLines(f)
	}
	read := passwords.Read(passwords.File{
		Path: path, Content: edited, IsPrivate: f == nil || isHidden(f), HasPlaceholders: len(res.Secrets) > 0, Vocabulary: m.vocabulary(names),
		IsPublic: func(line string) bool { return known[line] || isShipped(line) },
	})
	switch doubts := read.DoubtsAsItIs(); {
	case len(doubts) > 0 && text.field != "":
		return withKey("the field "+text.field, doubts[0])
	case len(doubts) > 0:
		return describeLines(doubts)
	case read.Obstacle() != "":
		return "a file that is not text, or whose name suggests one"
	}
	return ""
}
