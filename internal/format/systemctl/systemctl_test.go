package systemctl

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
)

func TestShow(t *testing.T) {
	units, err := ParseShow("Id=a.service\nBusName=\nExecStart=a=1\nExecStart=b\n\nId=b.timer\n")
	want := []Properties{{"Id": {"a.service"}, "ExecStart": {"a=1", "b"}}, {"Id": {"b.timer"}}}
	if err != nil || !reflect.DeepEqual(units, want) || units[0].Get("ExecStart") != "a=1 b" {
		t.Errorf("got %q, %v", units, err)
	}
	if _, err := ParseShow("Running in chroot, ignoring command 'show'"); err == nil {
		t.Error("a message is taken for properties")
	}
}

func TestLists(t *testing.T) {
	files, err := ParseUnitFiles("a.service   enabled enabled\n\nb@.timer static -\n")
	if want := []UnitFile{{"a.service", "enabled"}, {"b@.timer", "static"}}; err != nil || !slices.Equal(files, want) {
		t.Errorf("got %q, %v", files, err)
	}
	loaded, err := ParseLoaded("Running in chroot, ignoring command\na.service loaded active exited The first\n")
	if want := []Loaded{{"a.service", "active", "exited"}}; err == nil || !slices.Equal(loaded, want) {
		t.Errorf("got %q, %v", loaded, err)
	}
}

// Properties and rows that are printed and parsed again are the same.
func FuzzOutput(f *testing.F) {
	f.Add("Id=a\nA=\nB=1=2\nB=3\n\nx\na.service loaded active running A b")
	f.Fuzz(func(t *testing.T, text string) {
		units, _ := ParseShow(text)
		for _, unit := range units {
			var printed strings.Builder
			for name, values := range unit {
				for _, value := range values {
					fmt.Fprintf(&printed, "%s=%s\n", name, value)
				}
			}
			again, err := ParseShow(printed.String() + "Empty=")
			if err != nil || !reflect.DeepEqual(again, []Properties{unit}) {
				t.Errorf("%q became %q, %v", unit, again, err)
			}
		}
		loaded, _ := ParseLoaded(text)
		for _, unit := range loaded {
			again, err := ParseLoaded(fmt.Sprintf("%s loaded %s %s", unit.Name, unit.ActiveState, unit.SubState))
			if err != nil || !slices.Equal(again, []Loaded{unit}) {
				t.Errorf("%q became %q, %v", unit, again, err)
			}
		}
	})
}
