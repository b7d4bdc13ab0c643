package starter

import (
	"reflect"
	"strings"
	"testing"

	"gopkg.in/yaml.v3"
)

func TestAFormHasTheDefaultsAndTheCommentsOfItsRole(t *testing.T) {
	for _, role := range Library() {
		form := role.Form()
		var got, want any
		if err := yaml.Unmarshal([]byte(form), &got); err != nil {
			t.Fatalf("%s: %v", role.Name, err)
		}
		if err := yaml.Unmarshal([]byte(role.Name+":\n"+role.Values), &want); err != nil {
			t.Fatal(err)
		}
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%s: the form has %v, want %v", role.Name, got, want)
		}

		for line := range strings.SplitSeq(form, "\n") {
			if len(line) > 80 || strings.Contains(line, "pattern:") {
				t.Errorf("%s: %s", role.Name, line)
			}
		}

		words := strings.Join(strings.Fields(strings.ReplaceAll(form, "# ", "")), " ")
		for line := range strings.SplitSeq(role.Values, "\n") {
			_, comment, _ := strings.Cut(line, "# ")
			if !strings.Contains(words, comment) {
				t.Errorf("%s: the form lacks %q", role.Name, comment)
			}
		}
	}
}
