package locale

import (
	"bytes"
	"encoding/binary"
	"testing"
)

func TestSpellings(t *testing.T) {
	for _, tt := range []struct {
		entry Entry
		name  string
		want  bool
	}{
		{Entry{"en_US.UTF-8", "UTF-8"}, "en_US.utf8", true},
		{Entry{"en_US.UTF-8", "UTF-8"}, "en_US", false},
		{Entry{"en_US", "ISO-8859-1"}, "en_US.UTF-8", false},
		{Entry{"en_US", "ISO-8859-1"}, "en_US.8859-1", true},
		{Entry{"en_IN", "UTF-8"}, "en_IN.UTF-8", true},
		{Entry{"de_DE@euro", "ISO-8859-15"}, "de_DE", false},
		{Entry{"sr_RS@latin", "UTF-8"}, "sr_RS.UTF-8@latin", true},
	} {
		if got := tt.entry.Provides(tt.name); got != tt.want {
			t.Errorf("%v provides %s: %v", tt.entry, tt.name, got)
		}
	}
}

func TestEditsKeepOtherLines(t *testing.T) {
	e := Entry{"en_US.UTF-8", "UTF-8"}
	for text, want := range map[string]string{
		"# en_US ISO-8859-1\n# en_US.UTF-8 UTF-8\n# eo UTF-8\n": "# en_US ISO-8859-1\nen_US.UTF-8 UTF-8\n# eo UTF-8\n",
		"eo UTF-8":          "eo UTF-8\nen_US.UTF-8 UTF-8\n",
		"en_US.UTF-8 UTF-8": "en_US.UTF-8 UTF-8\n",
		"en_US.UTF-8\n":     "en_US.UTF-8\nen_US.UTF-8 UTF-8\n",
	} {
		if got := enable(text, e); got != want {
			t.Errorf("%q became %q, want %q", text, got, want)
		}
	}
	if got := withLang("#LANG=a\nLANGUAGE=de:en\nLANG=b\nLC_TIME=c\nLANG=\"d\"", "e"); got != "#LANG=a\nLANGUAGE=de:en\nLANG=e\nLC_TIME=c\n" {
		t.Errorf("got %q", got)
	}
}

func FuzzEdits(f *testing.F) {
	f.Add("# en_US.UTF-8 UTF-8\nLANG='C'\r\n en_US.utf8\tUTF-8")
	f.Fuzz(func(t *testing.T, text string) {
		const name = "en_US.UTF-8"
		on := enable(text, Entry{name, "UTF-8"})
		if _, listed := find(on, name); !listed || enable(on, Entry{name, "UTF-8"}) != on {
			t.Errorf("enabled: %q", on)
		}
		if _, listed := find(disable(on, name), name); listed {
			t.Errorf("still listed: %q", disable(on, name))
		}
		if Variable(withLang(text, name), "LANG") != name || Variable(withLang(text, ""), "LANG") != "" {
			t.Errorf("LANG in %q", withLang(text, name))
		}
	})
}

func FuzzArchive(f *testing.F) {
	seed, _ := binary.Append(nil, binary.NativeEndian, []uint32{0xde020109, 0, 28, 1, 1, 40, 3, 7, 40, 99})
	seed = append(seed, "eo\x00"...)
	if names, err := readArchive(bytes.NewReader(seed)); err != nil || names["eo"] != 99 {
		f.Fatal(names, err)
	}
	f.Add(seed)
	f.Fuzz(func(t *testing.T, raw []byte) {
		names, _ := readArchive(bytes.NewReader(raw))
		for name := range names {
			if !bytes.Contains(raw, []byte(name)) {
				t.Errorf("invented %q", name)
			}
		}
	})
}
