package journal

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"

	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/canonical"
)

// headName is a file beside the runs that names their newest record. A chain alone does not show that its end was cut off.
const headName = "head"

// headSize is the size from which a run begins the head file anew.
const headSize = 16 << 10

// head names a record. Each line of the file is one head, and the last intact line counts.
type head struct {
	Run  string `json:"run"`
	Seq  int    `json:"seq"`
	Hash string `json:"hash"`
}

// after reports whether this record is newer than another one.
func (h head) after(o head) bool { return h.Run > o.Run || h.Run == o.Run && h.Seq > o.Seq }

// loadHead reads the head of a runs folder. Without a file, and if no line is intact, the result is zero.
func loadHead(runs fsys.ReadDir) (last head, err error) {
	raw, err := readAll(runs, headName)
	if errors.Is(err, fs.ErrNotExist) {
		return head{}, nil
	}
	if err != nil {
		return head{}, fmt.Errorf("%s/%s: %w", runsName, headName, err)
	}
	complete, _ := lines(raw)
	for _, line := range complete {
		var h head
		if json.Unmarshal(line, &h) == nil && h.Hash != "" {
			last = h
		}
	}
	return last, nil
}

// markHead names the run's newest record, which is durable. The name itself need not be: after a power cut, an older head is in
// the chain too. So after the first record an error only makes the head older.
func (r *Run) markHead() error {
	line, err := canonical.Marshal(head{r.id, r.seq - 1, r.prev})
	if err != nil {
		return err
	}
	line = append(line, '\n')
	if r.head != nil {
		_, _ = r.head.Write(line)
		return nil
	}
	old, err := readAll(r.runs, headName)
	if whole := bytes.HasSuffix(old, []byte{'\n'}); err != nil || !whole || len(old) > headSize {
		if err := replace(r.runs, headName, line); err != nil {
			return err
		}
		line = nil
	}
	if r.head, err = r.runs.OpenAppend(headName, 0o600); err == nil {
		_, err = r.head.Write(line)
	}
	return err
}
