package rehearse

import "gyrum.ai/internal/system/pkgdb"

// Packages returns the package database of the root directory that the program runs in, such as a copy that it examines.
func Packages() pkgdb.Database { return pkgdb.Open("/") }

// PackagesBelow returns the package database of the system whose files are below a directory.
func PackagesBelow(root string) pkgdb.Database { return pkgdb.Open(root) }
