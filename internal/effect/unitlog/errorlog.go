package unitlog

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"slices"

	"gyrum.ai/internal/system/services"
)

// maxAppended is how much of the end of an error log is read.
const maxAppended = 16 << 10

// Mark is the end of the file in which a service reports why it exits, if it does not use the journal for that.
type Mark struct {
	path string
	size int64
}

// MarkErrorLog returns the present end of a unit's error log, or the zero value if it has none.
func MarkErrorLog(unit string) Mark {
	at := slices.IndexFunc(services.All(), func(s services.Service) bool { return s.ErrorLog != "" && s.RunsIn(unit) })
	if at < 0 {
		return Mark{}
	}
	m := Mark{path: services.All()[at].ErrorLog}
	info, err := os.Stat(m.path)
	if err == nil { // Since reports what is wrong
		m.size = info.Size()
	}
	return m
}

// Since returns the last lines that the service has appended.
func (m Mark) Since(hide func(string) string) []string {
	file, err := os.Open(m.path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return unreadable(err)
	}
	defer file.Close()
	end, err := file.Seek(0, io.SeekEnd)
	if err != nil {
		return unreadable(err)
	}
	appended, err := io.ReadAll(io.NewSectionReader(file, max(m.size, end-maxAppended), maxAppended))
	if err != nil {
		return unreadable(err)
	}
	return excerpt(string(appended), hide)
}
