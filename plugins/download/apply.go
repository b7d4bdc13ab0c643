package download

import (
	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/read"
	"gyrum.ai/plugins/guest/write"
	"gyrum.ai/plugins/internal/place"
)

// Apply performs one action on a download.
func Apply(_ read.Host, h write.Host, declared guest.Value, action guest.Action) (guest.Value, *guest.Error) {
	path, kind := declared.GetText("path"), place.File
	if declared.Get("unpack").True() {
		kind = place.Directory
	}
	switch {
	case action.Verb == "write", action.Verb == "chown" && kind == place.Directory: // each entry of the archive gets the owner
		return guest.Null, h.Download(declared.GetText("id"), path, place.Access(action))
	case action.Verb == "chown":
		return guest.Null, h.FileOwner(path, kind, place.Access(action))
	case action.Verb == "chmod":
		return guest.Null, h.FileMode(path, action.Text("mode"), kind)
	case action.Verb == "remove":
		return guest.Null, h.DownloadRemove(path)
	}
	return guest.Null, guest.UnknownVerb(action)
}
