package ansiblerun

import (
	"path"
	"slices"
	"time"

	"gyrum.ai/internal/util/lazy"
)

// dataPlace matches the directories in which services usually keep data.
var dataPlace = lazy.Regexp(`^/(srv|opt|home|var|data|mnt)/`)

// commandWord matches the words of a shell command, without quotes and operators.
var commandWord = lazy.Regexp(`[^\s"'<>|;&()=]+`)

const possibleData = "it has changed although the command does not name it, so it may be a service's data, " +
	"which an apply would overwrite; if the command writes it, name it there"

// mayBeData reports whether a running service may have written an existing file while a command was
// rehearsed. A service that closes a file after each write leaves no sign that it was the writer.
func (r *recording) mayBeData(file string) bool {
	if r.Script == nil || !dataPlace().MatchString(file) {
		return false
	}

	earlier, existed := r.Script.earlier[file]
	hasChanged := existed && earlier != string(r.Contents[file])

	// An archive or a copy may keep an old time. The file system's clock lags a little.
	written := time.Unix(0, r.State.Files[file].Modified)
	isCopied := written.Before(r.Script.started.Add(-time.Second))

	isNamed := slices.ContainsFunc(commandWord().FindAllString(r.Script.text, -1), func(word string) bool {
		return path.Base(word) == path.Base(file)
	})
	return hasChanged && !isCopied && !isNamed
}
