package sshdconfig

import (
	"path"
	"strconv"
	"strings"
)

// KeyFiles returns the possible settings of AuthorizedKeysFile, the effective one first.
func (c *Config) KeyFiles() []Setting {
	return c.Possible("authorizedkeysfile", ".ssh/authorized_keys", ".ssh/authorized_keys2")
}

// KeyFile returns the path that an argument of AuthorizedKeysFile names for a user, and whether it names the same one for all users.
func KeyFile(argument, user, home string, uid uint32) (file string, isCommon bool) {
	if rest, ok := strings.CutPrefix(argument, "~/"); ok {
		argument = "/root/" + rest // sshd expands it once, for the user that it runs as
	}
	tokens := strings.NewReplacer("%%", "%", "%h", home, "%u", user, "%U", strconv.FormatUint(uint64(uid), 10))
	file = path.Clean(tokens.Replace(argument))
	if !path.IsAbs(file) {
		file = path.Join(home, file)
	}
	return file, path.IsAbs(argument) && !strings.Contains(strings.ReplaceAll(argument, "%%", ""), "%")
}
