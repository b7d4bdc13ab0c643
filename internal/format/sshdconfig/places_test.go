package sshdconfig

import (
	"strings"
	"testing"
)

func TestEndOfGlobalSettings(t *testing.T) {
	for _, marked := range []string{
		"|", "K a|", "K a\n#Match User a\n|", "K a\n|Match User a\nK b\nMatch all\n", "Include a\r\n|  match=all\r\n",
		"K a\n|# BEGIN gyrum sftp\nK b\nMatch User a\n# END gyrum sftp\n",
		"# BEGIN gyrum a\nK a\n# END gyrum a\n|Match User a\n",
	} {
		text := strings.Replace(marked, "|", "", 1)
		got := EndOfGlobalSettings([]byte(text))
		if got != strings.Index(marked, "|") {
			t.Errorf("%q: got the offset %d", marked, got)
		}
	}
}

func TestHoldsForAll(t *testing.T) {
	for text, want := range map[string]bool{
		"Match User x\nK a": false, "K a\nMatch User x\nK a": true, "K b\nK a\nMatch User x\nK a": false,
	} {
		d, err := loadAll(text, "")
		if err != nil || d.HoldsForAll(d.All[len(d.All)-1]) != want {
			t.Errorf("%q: want %v, %v", text, want, err)
		}
	}
}
