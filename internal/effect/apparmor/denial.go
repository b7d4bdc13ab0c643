package apparmor

import (
	"encoding/hex"
	"path"
	"regexp"
	"strings"

	"gyrum.ai/internal/system/services"
	"gyrum.ai/internal/util/lazy"
)

// Denial is a profile's refusal to let a process read a path. That of a directory ends in a slash.
type Denial struct {
	Profile, Path string
}

// field matches a field of an audit record. The kernel writes a name in hexadecimal, and without
// quotes, if it has a space or a special character.
var field = lazy.Regexp(`(\w+)=(?:"([^"]*)"|(\S+))`)

// DenialIn returns the denial in a message of the kernel, if it is one.
func DenialIn(message string) (Denial, bool) {
	fields := map[string]string{}
	for _, match := range field().FindAllStringSubmatch(message, -1) {
		decoded, _ := hex.DecodeString(match[3]) // no other field without quotes matters
		fields[match[1]] = match[2] + string(decoded)
	}

	deniesReading := fields["apparmor"] == "DENIED" && strings.Contains(fields["denied_mask"], "r")
	d := Denial{Profile: fields["profile"], Path: fields["name"]}
	return d, deniesReading && d.Profile != "" && path.IsAbs(d.Path)
}

// localRules matches the line by which a profile includes the file for the rules of this host.
var localRules = lazy.Regexp(`(?m)^\s*#?include\s+(?:if exists\s+)?<(local/[^>]+)>`)

// PlaceForRules returns the file in which a profile takes a further rule, or else a description.
func PlaceForRules(files services.Files, profile string) string {
	const directory = "/etc/apparmor.d/"
	name := regexp.QuoteMeta(strings.ToValidUTF8(profile, ""))
	head := regexp.MustCompile(`(?m)^\s*(profile\s+)?"?` + name + `"?\s.*\{`)
	for _, file := range files.Glob(directory + "*") {
		text := files.Read(file)
		if !head.Match(text) {
			continue
		}

		includes := localRules().FindAllSubmatch(text, -1)
		if len(includes) != 1 {
			return "that profile in " + file
		}
		return directory + string(includes[0][1])
	}
	return "that profile"
}
