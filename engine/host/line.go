package host

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"path"
	"regexp"
	"strings"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/drift/canonical"
	"gyrum.ai/engine/host/fault"
	"gyrum.ai/engine/host/files"
	"gyrum.ai/engine/host/fsys"
	"gyrum.ai/engine/host/lines"
)

var lineCapabilities = []Capability{
	{
		Name: "line_state", Side: Read, Keys: []string{"id"}, DependsOn: []string{"path", "key", "line", "block", "comment", "match", "after", "before"},
		Handler: ask((*Reader).lineState),
		Doc:     "describes the resource's line or block in its file",
	},
	{
		Name: "line_remove", Side: Write, Keys: []string{"path"}, Requires: declaredAbsent, Handler: joint((*Writer).lineRemove),
		Doc: "removes the resource's line or block from its file",
	},
	{
		Name: "line_write", Side: Write, Keys: []string{"path"}, Requires: declaredPresent, Handler: joint((*Writer).lineWrite),
		Doc: "writes the resource's line or block into its file. It makes the file if the resource declares create",
	},
}

// lineReply describes the managed line in a file, and nothing else of the file.
type lineReply struct {
	lines.State
	// TooLarge reports whether the file was too large to be read.
	TooLarge bool `json:"too_large,omitempty"`
}

func (r *Reader) lineState(_ context.Context, q idRequest) (lineReply, error) {
	res, err := r.resource(q.ID)
	if err != nil {
		return lineReply{}, err
	}
	part, err := managedPart(res)
	if err != nil {
		return lineReply{}, err
	}
	s, err := r.tree.Stat(pathOf(res))
	switch {
	case err != nil:
		return lineReply{}, err
	case !s.Exists || s.Kind != fsys.KindFile:
		return lineReply{}, misusef("%s: no regular file is there to look for a line in", res.ID)
	case s.Size > maxLineFile:
		return lineReply{TooLarge: true}, nil
	}
	text, err := r.lineTexts.get(pathOf(res), s.Info, func(p string) ([]byte, error) { return r.tree.Read(p, maxLineFile) })
	if errors.Is(err, files.ErrTooLarge) {
		return lineReply{TooLarge: true}, nil
	}
	if err != nil {
		return lineReply{}, err
	}
	if lines.UTF16(text) {
		return lineReply{}, fault.New(fault.Invalid, "%s is encoded in UTF-16: convert it to UTF-8, or declare the whole file", pathOf(res))
	}
	if block, is := part.Part.(lines.Block); is && canonical.Members(res.Declared).Text("state") != "absent" {
		if err := block.Damage(bytes.TrimPrefix(text, []byte(lines.BOM))); err != nil {
			return lineReply{}, fault.New(fault.Invalid, "%s: %w", pathOf(res), err)
		}
	}
	return lineReply{State: part.Inspect(text)}, nil
}

// managedPart returns the part of a file that a resource declares: a line or a block.
func managedPart(res *drift.Resource) (lines.AfterBOM, error) {
	part, err := declaredPart(res)
	return lines.AfterBOM{Part: part}, err
}

func declaredPart(res *drift.Resource) (lines.Part, error) {
	var d struct {
		Line    *string `json:"line"`
		Block   string  `json:"block"`
		Key     string  `json:"key"`
		Comment string  `json:"comment"`
		Match   string  `json:"match"`
		After   string  `json:"after"`
		Before  string  `json:"before"`
	}
	if err := declaredOf(res, &d); err != nil {
		return nil, err
	}
	var match, after, before *regexp.Regexp
	for _, e := range []struct {
		text string
		into **regexp.Regexp
	}{{d.Match, &match}, {d.After, &after}, {d.Before, &before}} {
		if e.text == "" {
			continue
		}
		re, err := regexp.Compile(e.text)
		if err != nil {
			return nil, misusef("%s: %w", res.ID, err)
		}
		*e.into = re
	}
	switch {
	case d.Block != "":
		return lines.Block{Name: d.Key, Comment: cmp.Or(d.Comment, "#"), Text: d.Block, After: after, Before: before}, nil
	case d.Line == nil && match != nil: // only to remove lines
		return lines.Rule{Line: "\n", Match: match}, nil // no line has this text
	case d.Line == nil:
		return nil, misusef("%s declares no line", res.ID)
	}
	return lines.Rule{Line: strings.TrimPrefix(*d.Line, lines.BOM), Match: match, After: after, Before: before}, nil
}

type lineRequest struct {
	ID   string `json:"id"`
	Path string `json:"path"`
}

func (w *Writer) lineWrite(ctx context.Context, q lineRequest) (done, error) {
	return w.editLine(ctx, q, "line_write", lines.Part.Put)
}

func (w *Writer) lineRemove(ctx context.Context, q lineRequest) (done, error) {
	return w.editLine(ctx, q, "line_remove", func(part lines.Part, text []byte) ([]byte, error) { return part.Remove(text), nil })
}

// editLine changes only the managed line of a file. The other content, the owner, the mode and the attributes stay.
func (w *Writer) editLine(ctx context.Context, q lineRequest, effect string,
	edit func(lines.Part, []byte) ([]byte, error)) (done, error) {
	res, err := w.ownedResource(q.ID, q.Path)
	if err != nil {
		return done{}, err
	}
	part, err := managedPart(res)
	if err != nil {
		return done{}, err
	}
	p := path.Clean(q.Path)
	return w.changeFile(ctx, Effect{Resource: res.ID, Name: effect, Target: p}, fileChange{when: staged, content: true, makes: newFile(res),
		edit: func(text []byte) ([]byte, error) {
			after, err := edit(part, text)
			if err != nil {
				return nil, fault.New(fault.Invalid, "%s: %w", p, err)
			}
			return after, nil
		}})
}
