package host

import "gyrum.ai/internal/system/livestate"

// readSettings returns the content of another program's configuration file, or nil if there is none.
func (r *Reader) readSettings(p string) ([]byte, error) { return livestate.PresentText(r.own, p) }
