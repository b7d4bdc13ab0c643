package confine

import (
	"os"

	"gyrum.ai/internal/system/initroot"
)

// writableDevices stay writable, since nothing is stored in them. /dev/tpmrm0 is the TPM: the program of a secret may
// need it to unseal a value.
var writableDevices = []string{os.DevNull, "/dev/tpmrm0"}

// Reading confines the whole process, with all its threads and every program that it will start, to reading. From
// then on it can write only below the folders, which must exist, and into files that are already open. Root keeps the
// one capability to read everything. If the kernel supports only Landlock or only dropping capabilities, Reading does
// that part, and the status names what is missing. It keeps the extra capabilities if the process
// has them.
//
// Landlock does not cover everything. The process can still change mode, owner, times and attributes of its user's
// files, and can still talk to sockets.
func Reading(extra Extra, folders ...string) Status {
	initroot.KeepMountTable()
	s := Status{Writable: folders}
	if err := setNoNewPrivs(); err != nil {
		s.NoLandlock, s.NoDrop = err, err
		return s
	}
	writable := folders
	if s.Temp, writable = chooseTempDir(folders); s.Temp == os.TempDir() {
		s.Writable = writable
	}
	s.Landlock, s.NoLandlock = restrictWrites(writable)
	s.Capabilities, s.NoDrop = dropCapabilities(extra)
	return s
}
