package host

import (
	"bytes"
	"testing"

	"gyrum.ai/internal/drift"
)

func TestOnlyASmallDownloadIsHeldBack(t *testing.T) {
	for _, size := range []int{0, 1, drift.MaxContentSize, drift.MaxContentSize + 1} {
		want := append(bytes.Repeat([]byte("a"), size/2), bytes.Repeat([]byte("b"), size-size/2)...)
		var file bytes.Buffer
		content := heldContent{to: &file}
		for _, part := range [][]byte{want[:size/2], want[size/2:]} {
			_, err := content.Write(part)
			if err != nil {
				t.Fatal(err)
			}
		}
		isLarge := size > drift.MaxContentSize
		if isLarge != (file.Len() > 0) {
			t.Errorf("%d bytes: the file has %d before the release", size, file.Len())
		}
		err := content.release()
		if err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(file.Bytes(), want) {
			t.Errorf("%d bytes: the file has other content, of %d bytes", size, file.Len())
		}
	}
}
