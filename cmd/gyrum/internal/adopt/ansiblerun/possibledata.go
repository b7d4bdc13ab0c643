package ansiblerun

import (
	"fmt"
	"io"
	"path"
	"strings"

	"gyrum.ai/internal/lazy"
)

// dataPlace matches the directories in which services usually keep data.
var dataPlace = lazy.Regexp(`^/(srv|opt|home|var|data|mnt)/`)

// warnOfPossibleData names the existing files that a role may have taken from a running service. A
// service that closes a file after each write leaves no sign that it was the writer.
func warnOfPossibleData(w io.Writer, r *recording, command string) {
	var files []string
	for _, file := range keys(r.Script.earlier) {
		hasChanged := r.Script.earlier[file] != string(r.Contents[file])
		isNamed := strings.Contains(command, path.Join(path.Base(path.Dir(file)), path.Base(file)))
		mayBeData := hasChanged && !isNamed && dataPlace().MatchString(file)
		if mayBeData {
			files = append(files, file)
		}
	}
	if len(files) == 0 {
		return
	}

	fmt.Fprintln(w, "gyrum: warning: these files have changed, but the command does not name them. "+
		"If one is a service's data, delete it from the new role, because an apply would overwrite it:")
	for _, file := range files {
		fmt.Fprintf(w, "  %q\n", file)
	}
}
