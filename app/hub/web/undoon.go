package web

import (
	"context"
	"errors"

	"gyrum.ai/app/hub/store"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/release"
)

// undoOnKey holds the release.UndoSettings, among the files of releases.
const undoOnKey = "undo-on"

func (s *Server) undoSettings(ctx context.Context) (release.UndoSettings, error) {
	var all release.UndoSettings
	if _, err := s.Store.Get(ctx, message.Files, undoOnKey, &all); !errors.Is(err, store.ErrNone) {
		return all, err
	}
	return nil, nil
}

// keepUndoOn remembers the undo_on of a release. One for all hosts replaces all earlier ones.
func (s *Server) keepUndoOn(ctx context.Context, text *release.Text, undoOn string) error {
	all, err := s.undoSettings(ctx)
	if err != nil {
		return err
	}

	if text.Stage == "" {
		all = nil
	}
	return s.Store.Put(ctx, message.Files, undoOnKey, append(all, release.UndoSetting{At: text.At, UndoOn: undoOn}))
}
