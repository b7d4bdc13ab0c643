package state

import (
	"errors"
	"os"
	"testing"
)

func TestAMemoFollowsItsFile(t *testing.T) {
	type document struct{ Run string }
	var memo Memo[document]
	dir := t.TempDir()
	read := func(content string) (*document, error) {
		if err := os.WriteFile(Pending.Path(dir), []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
		return memo.Read(Pending, OS, dir)
	}
	first, _ := read(`{"run":"a"}`)
	if again, err := read(`{"run":"a"}`); err != nil || again != first || first.Run != "a" {
		t.Errorf("the same content is %+v, and then %+v: %v", first, again, err)
	}
	if changed, err := read(`{"run":"b"}`); err != nil || changed.Run != "b" {
		t.Errorf("another content is %+v: %v", changed, err)
	}
	if damaged, err := read(`{"run":"b",`); !errors.Is(err, ErrDamaged) || damaged.Run != "" {
		t.Errorf("a damaged content is %+v: %v", damaged, err)
	}
	if missing, err := memo.Read(Pending, OS, t.TempDir()); err != nil || missing.Run != "" {
		t.Errorf("a missing file is %+v: %v", missing, err)
	}
}
