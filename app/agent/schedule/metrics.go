package schedule

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"syscall"

	"gyrum.ai/internal/util/atomicfile"
)

// The metrics file is in the directory of the textfile collector of Debian's prometheus-node-exporter. The exporter's user owns
// prometheusDir and can put links there, so every access is confined to it.
const metricsFile = "node-exporter/gyrum.prom"

// prometheusDir is a variable for tests.
var prometheusDir = "/var/lib/prometheus"

// WriteMetrics replaces the metrics file. It does nothing if the exporter's directory does not exist.
func (h Host) WriteMetrics(metrics string) error {
	root, err := os.OpenRoot(prometheusDir)
	if err == nil {
		defer root.Close()
		err = atomicfile.Write(metricsFile, []byte(h.header()+metrics), atomicfile.Options{Root: root, Mode: 0o644, Exact: true})
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("write the metrics in %s: %w", prometheusDir, err)
	}
	return nil
}

// removeMetrics deletes the metrics file if WriteMetrics has written it. An installed gyrum writes the same file.
func (h Host) removeMetrics() error {
	root, err := os.OpenRoot(prometheusDir)
	if err != nil {
		return nil // no metrics were written there
	}
	defer root.Close()
	f, err := root.OpenFile(metricsFile, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil
	}
	defer f.Close()
	header := make([]byte, len(h.header()))
	if _, err := io.ReadFull(io.NewSectionReader(f, 0, int64(len(header))), header); err != nil || string(header) != h.header() {
		return nil
	}
	return root.Remove(metricsFile)
}
