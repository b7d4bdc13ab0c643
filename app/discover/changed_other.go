//go:build !linux

package discover

import (
	"os"
	"time"
)

var changed = func(info os.FileInfo) time.Time { return info.ModTime() }

func directoryCreated(string) time.Time { return time.Time{} }

var ownerOf = func(os.FileInfo) (uid, gid uint32) { return 0, 0 }

func hasACL(string) bool { return false }

func accessACL(string) ([]byte, error) { return nil, nil }
