package term

import (
	"os"
	"testing"
)

func TestPipedInputIsNoticedAndLeftUnread(t *testing.T) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	if HasPipedInput(r) {
		t.Error("an idle pipe has no input")
	}
	w.WriteString("a")
	w.Close()
	if !HasPipedInput(r) {
		t.Error("the input was not noticed")
	}
	if n, _ := r.Read(make([]byte, 2)); n != 1 {
		t.Error("the input was consumed")
	}
}
