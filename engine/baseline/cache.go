package baseline

import (
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
)

// cacheRun is the run to which all temporary files in the cache belong.
const cacheRun = "0000000000000000"

// CacheTree returns the tree that writes a file of the cache. A tree removes the temporary files of other runs, but checks hold no lock
// and write there at the same time. So they all count as one run.
func CacheTree() files.WriteTree {
	tree := files.WritableOwn(fsys.System("/"))
	tree.Run = cacheRun
	return tree
}
