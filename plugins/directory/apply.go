package directory

import (
	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/read"
	"gyrum.ai/plugins/guest/write"
	"gyrum.ai/plugins/internal/place"
)

// Apply performs one action on a directory.
func Apply(_ read.Host, h write.Host, declared guest.Value, action guest.Action) (guest.Value, *guest.Error) {
	path := declared.GetText("path")
	if err := applyToItself(h, path, action); err != nil || !action.Has("recursive") {
		return guest.Null, err
	}
	return guest.Null, h.TreeChown(declared.GetText("id"), path)
}

func applyToItself(h write.Host, path string, action guest.Action) *guest.Error {
	switch action.Verb {
	case "write":
		if !action.Has("remove") {
			return h.DirectoryMake(path, place.Access(action))
		}
		if len(action.Params.Get("from").Fields()) > 0 {
			if err := h.FileOwner(path, place.Directory, place.Access(action)); err != nil {
				return err
			}
		}
		return h.DirectoryClean(path, action.Params.Get("remove").Texts(), action.Text("digest"))
	case "chown":
		if action.Has("recursive") && !action.Has("from") {
			return nil
		}
		return h.FileOwner(path, place.Directory, place.Access(action))
	case "chmod":
		return h.FileMode(path, action.Text("mode"), place.Directory)
	case "remove":
		return h.DirectoryRemove(path)
	}
	return guest.UnknownVerb(action)
}
