package modeltest

import (
	"strings"
	"testing"
)

func TestOnlyAnUndoReturnsToTheImageThatAMovedTagHad(t *testing.T) {
	const recreate = "up --no-deps --detach -- web"
	for isUndo, want := range map[bool]string{
		false: recreate,
		true:  "tag -- id-web web:1; " + recreate + "; tag -- id-moved web:1",
	} {
		s := newShop(t)
		s.accept()
		for _, name := range []string{"web:2", "web:3"} {
			s.redefine(s.web.Image, name)
			s.web.Image = name
			s.web.ImageID = "id-" + name
			s.accept()
		}

		s.tags["web:1"] = "id-moved"
		s.redefine("web:3", "web:1")
		s.isUndo = isUndo
		reply := s.up()
		if got := strings.Join(s.changes, "; "); got != want {
			t.Errorf("it has run %q, want %q; the reply is %s", got, want, reply)
		}
	}
}
