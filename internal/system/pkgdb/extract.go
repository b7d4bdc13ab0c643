package pkgdb

import "path/filepath"

// extractScript downloads the package $2 into the directory $1, preferably in the installed version, and writes its file $3 to $1/original.
const extractScript = `cd "$1" || exit
get() { apt-get download -qq -o Acquire::Retries=0 "$1"; }
get "$2=$(dpkg-query -Wf '${Version}' "$2")" || get "$2" || exit
dpkg-deb --fsys-tarfile "$2"_*.deb | tar -xO ".$3" >original`

// Extract implements Database.
func (Dpkg) Extract(run Run, name, path, dir string) string {
	run("sh", "-c", extractScript, "extract", dir, name, path)
	return filepath.Join(dir, "original")
}
