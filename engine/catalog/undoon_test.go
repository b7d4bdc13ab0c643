package catalog_test

import (
	"reflect"
	"strings"
	"testing"
	"time"
)

// Hosts of a hub get the same files and digest with the default and with the values
// that include it.
func TestTheDefaultPolicyForUndosIsNoPartOfAHostsCatalog(t *testing.T) {
	without, _ := openWithSchedule(t, "", "").Host("t")
	want, err := without.Alone(time.Now(), nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, value := range []string{"unhealthy", "Failure"} {
		c := openWithSchedule(t, "undo_on: "+value, "")
		p, found := c.Host("t")
		if p == nil || c.UndoOn() != strings.ToLower(value) {
			t.Fatalf("%s: %q, %v", value, c.UndoOn(), found)
		}
		files, err := p.Alone(time.Now(), nil)
		sameSettings := string(p.Settings(time.Now())) == string(without.Settings(time.Now()))
		if err != nil || !reflect.DeepEqual(files, want) || p.Digest != without.Digest || !sameSettings {
			t.Errorf("%s: the host's part is %q, %v", value, files, err)
		}
	}
}

func TestAnUnknownPolicyForUndosIsAnError(t *testing.T) {
	for _, value := range []string{"none", "true", "outages", "[lockout, outage]", ""} {
		p, found := openWithSchedule(t, "undo_on: "+value, "").Host("t")
		if p != nil || !strings.Contains(found[0].String(), "undo_on") {
			t.Errorf("%q: %v", value, found)
		}
	}
}
