package host

import (
	"context"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/util/linediff"
)

// OwnLines returns the lines of a text that a resource declares, by number.
func (r liveReader) OwnLines(ctx context.Context, res *drift.Resource, text []byte) map[int]string {
	var rest []byte
	if declares.Part(res) {
		entry, err := r.renderedPart(ctx, res)
		if err == nil {
			rest, err = entry.Remove(text)
		}
		if err != nil {
			return nil // the resource reports it
		}
	}

	split := func(text []byte) []string { return strings.Split(strings.TrimSuffix(string(text), "\n"), "\n") }
	all := split(text)
	own := map[int]string{}
	for i, other := range linediff.Kept(all, split(rest)) {
		if other < 0 {
			own[i+1] = all[i]
		}
	}
	return own
}

// DeclaresLine reports whether a resource declares a line of a file with some text, or the whole
// file. What such a line overrules is intended.
func (r liveReader) DeclaresLine(file string, text []byte, number int) bool {
	target := configFiles{r.Reader}.Resolve(file)
	return slices.ContainsFunc(r.ordered, func(res *drift.Resource) bool {
		p := declares.Path(res)
		isOfFile := p == file || (path.Base(p) == path.Base(target) && r.realPath(p) == target)
		switch {
		case !isOfFile || declares.Absent(res):
			return false
		case declares.Part(res):
			return r.OwnLines(context.Background(), res, text)[number] != ""
		}
		setsContent := declares.Content(res) && !r.keepsContent(res)
		return setsContent || res.Traits().Render == drift.RenderEnv
	})
}
