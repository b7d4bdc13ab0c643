package loginpath

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/internal/format/passwd"
)

// ufwInputs are the files on which the rules depend that ufw.service loads: its own, the programs,
// and the names that a rule can use.
var ufwInputs = []string{
	"/etc/ufw/*", "/etc/default/ufw", "/lib/ufw/*", "/lib/systemd/system/ufw.service",
	"/etc/alternatives", "/usr/sbin/ip*tables*",
	"/etc/hosts", "/etc/services", passwd.UsersFile, passwd.GroupsFile,
}

// ufwStamp returns a text that changes whenever the rules of the next boot may change. It returns ""
// unless ufw as its package ships it is the only loader, because another script can read any file.
func ufwStamp(root string, loaders []string) string {
	overrides, _ := filepath.Glob(root + "/*/systemd/system/ufw.service.d")
	_, err := os.Lstat(root + "/etc/systemd/system/ufw.service")
	isOverridden := len(overrides) > 0 || err == nil
	hasHook := isExecutable(root+"/etc/ufw/before.init") || isExecutable(root+"/etc/ufw/after.init")
	if !slices.Equal(loaders, []string{"ufw.service"}) || isOverridden || hasHook {
		return ""
	}

	var stamp strings.Builder
	for _, pattern := range ufwInputs {
		paths, _ := filepath.Glob(root + pattern) // the patterns are valid
		for _, path := range paths {
			fmt.Fprintln(&stamp, path, changedAt(path))
		}
	}
	return stamp.String()
}

func isExecutable(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode()&0o111 != 0
}
