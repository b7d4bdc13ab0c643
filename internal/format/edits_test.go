package format_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"gyrum.ai/internal/format"
	"gyrum.ai/internal/format/ini"
	"gyrum.ai/internal/format/jsonfile"
	"gyrum.ai/internal/util/seed"
)

func TestEditsTogetherEqualEditsInTurn(t *testing.T) {
	random := seed.Rand(t)
	pick := func(all ...string) string { return all[random.IntN(len(all))] }
	layout := regexp.MustCompile(`(?m)^(; c)?(\n|$)| `)
	for round := range 4000 {
		var edits []format.Edit
		var text string
		var sections []string
		isJSON := round%2 == 0
		for _, section := range []string{"r", "s", "t"} {
			var members []string
			for _, key := range []string{"a", "b", "c", "d"} {
				if random.IntN(2) == 0 {
					members = append(members, fmt.Sprintf(`"%s": %s`, key, pick("1", "2", "{}", `{"a": 1}`)))
					text += key + " = " + pick("1", "2", "1", "2", "", `1 \`, `"1`) + pick("\n", "\n", "\n; c\n", "\n\n")
				}
				var e format.Entry = ini.Entry{Section: section, Key: key, Values: []string{pick("1", "3")}}
				if isJSON {
					e = jsonfile.Entry{Path: []string{section, key}, Value: []byte(pick("1", "3"))}
				}
				if random.IntN(2) == 0 {
					edits = append(edits, format.Edit{Entry: e, Remove: random.IntN(4) == 0})
				}
			}
			if random.IntN(4) > 0 && isJSON {
				sections = append(sections, fmt.Sprintf(`"%s": { %s}`, section, strings.Join(members, ", ")))
			} else if !isJSON && random.IntN(4) > 0 {
				sections = append(sections, "["+section+"]\n"+text)
			}
			text = ""
		}
		if text = strings.TrimSuffix(strings.Join(sections, ""), pick("", "\n")); isJSON {
			text = "{" + strings.Join(sections, ", ") + "}"
		}
		random.Shuffle(len(edits), func(i, j int) { edits[i], edits[j] = edits[j], edits[i] })

		got, errs := format.Apply([]byte(text), edits)
		want, same := []byte(text), true
		for i, e := range edits {
			var alone []error
			want, alone = format.Apply(want, edits[i:i+1])
			if alone[0] == nil && errs[i] != nil && same {
				t.Fatalf("%q, %+v fails only together: %v", text, e, errs[i])
			}
			if alone[0] != nil && errs[i] == nil { // another edit ends the continued line that was in its way
				same = false
				if s, err := inspect(e.Entry, got); err == nil && (s.Same == 1) == e.Remove {
					t.Fatalf("%q, %+v is not in %q", text, e, got)
				}
			}
		}
		// A new entry follows the last one and is spaced like it, and an earlier edit may have removed that one.
		if same && layout.ReplaceAllString(string(got), "") != layout.ReplaceAllString(string(want), "") {
			t.Fatalf("%q, %+v:\ntogether %q\nin turn  %q", text, edits, got, want)
		}
	}
}

// neverAlone is an entry that fails the test if it has to parse the text for itself.
type neverAlone struct {
	format.Entry
	format.Changer
	t *testing.T
}

func (e neverAlone) Put([]byte) ([]byte, error) {
	e.t.Fatalf("%+v was written alone", e.Entry)
	return nil, nil
}

func TestChangedAndNewKeysShareOneParse(t *testing.T) {
	var forINI, forJSON []format.Edit
	for _, key := range []string{"c", "a", "d", "b"} {
		i, j := ini.Entry{Section: "s", Key: key, Values: []string{"2"}}, jsonfile.Entry{Path: []string{key}, Value: []byte("2")}
		forINI, forJSON = append(forINI, format.Edit{Entry: neverAlone{i, i, t}}), append(forJSON, format.Edit{Entry: neverAlone{j, j, t}})
	}
	if got, _ := format.Apply([]byte("[s]\na=1\nb=2\n[t]\n"), forINI); string(got) != "[s]\na=2\nb=2\nc=2\nd=2\n[t]\n" {
		t.Errorf("INI: %q", got)
	}
	if got, _ := format.Apply([]byte(`{"a": 1, "b": 2}`), forJSON); string(got) != `{"a": 2, "b": 2, "c": 2, "d": 2}` {
		t.Errorf("JSON: %q", got)
	}
}
