package rehearse

import (
	"path/filepath"
	"testing"
)

func TestChronyIsHelpedOnlyIfItWouldStartOnTheMachine(t *testing.T) {
	for _, machineMay := range []bool{true, false} {
		root := t.TempDir()
		err := spareClock(root, machineMay)
		if found, _ := filepath.Glob(root + "/usr/lib/systemd/system/chrony.service.d/*.conf"); err != nil || (len(found) == 1) != machineMay {
			t.Errorf("with CAP_SYS_TIME %v: drop-ins %v, error %v", machineMay, found, err)
		}
	}
}
