package member

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/internal/util/atomicfile"
)

// folder is where a host keeps what it knows of its hub. Only root can read it.
type folder string

// folderOf returns the folder in a state folder.
func folderOf(stateDir string) folder { return folder(filepath.Join(stateDir, "fleet")) }

// The limits of the spool. The oldest reports make room for new ones.
const (
	maxReports = 500
	maxSpool   = 100 << 20
)

// spool has the reports that the hub has not acknowledged, each in a file with its number.
type spool struct{ dir string }

func (f folder) spool() (spool, error) {
	s := spool{filepath.Join(string(f), "spool")}
	return s, os.MkdirAll(s.dir, 0o700)
}

const reportSuffix = ".json.gz"

// spooled is a report that waits. Found says in a word what it has found.
type spooled struct {
	Number int64
	Found  string
}

// add stores a report, and removes old ones if there is no room.
func (s spool) add(r spooled, body []byte) error {
	if err := atomicfile.Write(s.file(r), body, atomicfile.Options{}); err != nil {
		return err
	}
	waiting, err := s.waiting()
	if err != nil {
		return err
	}
	var size int64
	for i, w := range slices.Backward(waiting) {
		if info, err := os.Stat(s.file(w)); err == nil {
			size += info.Size()
		}
		if w != r && (len(waiting)-i > maxReports || size > maxSpool) {
			if err := s.done(w); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s spool) file(r spooled) string {
	return filepath.Join(s.dir, strconv.FormatInt(r.Number, 10)+"-"+r.Found+reportSuffix)
}

// waiting lists the reports, the oldest first.
func (s spool) waiting() ([]spooled, error) {
	entries, err := os.ReadDir(s.dir)
	var all []spooled
	for _, e := range entries {
		number, found, _ := strings.Cut(strings.TrimSuffix(e.Name(), reportSuffix), "-")
		if n, err := strconv.ParseInt(number, 10, 64); err == nil {
			all = append(all, spooled{n, found})
		}
	}
	slices.SortFunc(all, func(a, b spooled) int { return cmp.Compare(a.Number, b.Number) })
	return all, err
}

func (s spool) read(r spooled) ([]byte, error) { return os.ReadFile(s.file(r)) }

// done removes a report that the hub has.
func (s spool) done(r spooled) error { return os.Remove(s.file(r)) }
